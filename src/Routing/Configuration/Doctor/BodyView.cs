using System.Collections;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>A view of a block for the doctor's checks. It gives the values of arguments by name, and their
/// locations.</summary>
/// <param name="options">The block's option record, evaluated while no component runs, so references are
/// unknown.</param>
internal sealed class BodyView(BlockSyntax syntax, object options)
{
    private readonly RecordSchema _schema = RecordSchema.Of(options.GetType());

    /// <summary>The block's name, such as <c>loki.write</c>, <c>endpoint</c> or <c>stage.labels</c>.</summary>
    public string Name => syntax.Name;

    public BlockSyntax Syntax => syntax;

    /// <summary>The location of the block's name and label.</summary>
    public SourcePlace Header => syntax.HeaderPlace;

    /// <summary>The arguments that set the block's listen address; null unless the block opens a port.</summary>
    public ListenerArguments? Listener => (options as IListenerOptions)?.Listener;

    /// <summary>The nested blocks, in file order.</summary>
    public IEnumerable<BodyView> Blocks
    {
        get
        {
            var seen = new Dictionary<OptionSlot, int>(ReferenceEqualityComparer.Instance);
            foreach (var block in syntax.Body.Blocks)
            {
                if (SlotOf(block.Name) is not { } slot) continue;
                var index = seen[slot] = seen.GetValueOrDefault(slot, -1) + 1;
                var held = slot.Get(options);
                if (ValueTypes.ListElement(slot.Type) is not null) held = held is IList list ? list[index] : null;
                if (held is not null) yield return new BodyView(block, held);
            }
        }
    }

    /// <summary>This block and all blocks nested in it, at any depth.</summary>
    public IEnumerable<BodyView> All => Blocks.SelectMany(block => block.All).Prepend(this);

    /// <summary>Whether the configuration sets the argument explicitly.</summary>
    public bool Gives(string argument) => AttributeOf(argument) is not null;

    /// <summary>Returns the argument's value or default; null if the block has no such argument.</summary>
    public object? Value(string argument) =>
        _schema.Arguments.TryGetValue(argument, out var slot) ? slot.Get(options) : null;

    /// <summary>Returns the argument's value as a string; "" if it has none.</summary>
    public string Text(string argument) => Value(argument) switch
    {
        Enum word => word.ToString().ToLowerInvariant(),
        { } value => value.ToString() ?? "",
        null => "",
    };

    /// <summary>Returns the strings of a list argument, with "" for each unknown one. Empty for any other
    /// type.</summary>
    public IReadOnlyList<string> Texts(string argument) => Value(argument) is IReadOnlyList<string?> texts
        ? [.. texts.Select(text => text ?? "")] : [];

    /// <summary>Returns the entries of a map argument. Empty for any other type.</summary>
    public IEnumerable<(string Name, string? Text)> Map(string argument)
    {
        if (Value(argument) is not IDictionary map) yield break;
        foreach (DictionaryEntry entry in map) yield return ((string)entry.Key, entry.Value?.ToString());
    }

    /// <summary>Returns the location of the argument's value, or of the block's header if the argument is not
    /// set.</summary>
    public SourcePlace PlaceOf(string argument) => AttributeOf(argument)?.Value.Place ?? Header;

    /// <summary>Returns the location of a field in a map argument, or of the argument if the field is not written
    /// there.</summary>
    public SourcePlace PlaceOf(string argument, string field) =>
        FindField(argument, field)?.NamePlace ?? PlaceOf(argument);

    /// <summary>Whether Weir masks any part of this field's value as a secret when it shows the configuration. The
    /// field belongs to a map argument. The first call for a file runs the redactor on that file.</summary>
    public bool IsHidden(string argument, string field)
    {
        var place = FindField(argument, field)?.Value.Place ?? PlaceOf(argument);
        return place.Source.Redacted.HidesAny(place);
    }

    /// <summary>Returns the syntax of the argument, or null if it is not set.</summary>
    public AttributeSyntax? AttributeOf(string argument) =>
        syntax.Body.Attributes.FirstOrDefault(attribute => attribute.Name == argument);

    /// <summary>The attributes whose type is a secret or a list of secrets.</summary>
    public IEnumerable<AttributeSyntax> Secrets => syntax.Body.Attributes.Where(attribute =>
        _schema.Arguments.TryGetValue(attribute.Name, out var slot)
        && (ValueTypes.ListElement(slot.Type) ?? slot.Type) == typeof(Secret));

    private ObjectFieldSyntax? FindField(string argument, string field) =>
        (AttributeOf(argument)?.Value as ObjectSyntax)?.Fields.FirstOrDefault(known => known.Name == field);

    private OptionSlot? SlotOf(string block) => _schema.Blocks.TryGetValue(block, out var slot) ? slot
        : _schema.Members.ContainsKey(block) ? _schema.Sequence : null;
}

using System.Collections.Concurrent;
using System.Reflection;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Binding;

/// <summary>A property of an option record or of a record inlined in it.</summary>
/// <param name="Name">The name in the configuration; empty for a block sequence or a label.</param>
/// <param name="Owners">The chain of inline properties from the outer record to the record that declares the
/// property.</param>
/// <param name="Required">Whether the configuration must set the option.</param>
/// <param name="Range">Smallest and largest value, if limited.</param>
internal sealed record OptionSlot(
    string Name, IReadOnlyList<PropertyInfo> Owners, PropertyInfo Property, bool Required, RangeAttribute? Range)
{
    public Type Type => Property.PropertyType;

    public object? Get(object record) => Property.GetValue(OwnerIn(record));

    public void Set(object record, object? value) => Property.SetValue(OwnerIn(record), value);

    private object OwnerIn(object record)
    {
        foreach (var owner in Owners) record = owner.GetValue(record)!;
        return record;
    }
}

/// <summary>The arguments and blocks of an option record, read from its attributes. It is built on first use, and
/// cached per type.</summary>
internal sealed class RecordSchema
{
    private static readonly ConcurrentDictionary<Type, RecordSchema> Known = new();

    private readonly Type _type;
    private readonly Dictionary<string, OptionSlot> _arguments = new(StringComparer.Ordinal);
    private readonly Dictionary<string, OptionSlot> _blocks = new(StringComparer.Ordinal);
    private readonly List<IReadOnlyList<PropertyInfo>> _inlined = [];
    private readonly Dictionary<string, Type> _members = new(StringComparer.Ordinal);

    private RecordSchema(Type type)
    {
        _type = type;
        Collect(type, []);
        IEnumerable<OptionSlot?> unnamed = [Label, Sequence];
        Slots = [.. _arguments.Values, .. _blocks.Values, .. unnamed.OfType<OptionSlot>()];
    }

    public IReadOnlyDictionary<string, OptionSlot> Arguments => _arguments;

    public IReadOnlyDictionary<string, OptionSlot> Blocks => _blocks;

    /// <summary>All slots: the arguments, the blocks, the block sequence and the label.</summary>
    public IReadOnlyList<OptionSlot> Slots { get; }

    /// <summary>The slot of the block sequence, or null if the record has none.</summary>
    public OptionSlot? Sequence { get; private set; }

    /// <summary>The members of the block sequence by block name.</summary>
    public IReadOnlyDictionary<string, Type> Members => _members;

    /// <summary>The slot of the label, or null if the record has none.</summary>
    public OptionSlot? Label { get; private set; }

    public static RecordSchema Of(Type type) => Known.GetOrAdd(type, static type => new RecordSchema(type));

    /// <summary>Creates a record with its defaults. Inlined records are copied too, so that filling them changes no
    /// shared instance.</summary>
    /// <param name="initial">The instance from a property's initializer, or null for the type's own defaults.</param>
    public object Create(object? initial = null)
    {
        var record = initial is null ? New(_type) : Copy(initial);
        foreach (var path in _inlined)
        {
            var owner = record;
            foreach (var step in path.SkipLast(1)) owner = step.GetValue(owner)!;
            var inlined = path[^1].GetValue(owner);
            path[^1].SetValue(owner, inlined is null ? New(path[^1].PropertyType) : Copy(inlined));
        }
        return record;
    }

    /// <summary>Returns the record and all records that are inlined in it.</summary>
    public IEnumerable<object> Parts(object record)
    {
        yield return record;
        foreach (var path in _inlined) yield return path.Aggregate(record, (owner, step) => step.GetValue(owner)!);
    }

    private static object New(Type type) => Activator.CreateInstance(type)
        ?? throw new InvalidOperationException($"{type} cannot be created");

    // Copies a record through its compiler-generated clone method, whose name C# cannot call directly.
    private static object Copy(object record) =>
        record.GetType().GetMethod("<Clone>$")?.Invoke(record, null) ?? New(record.GetType());

    private void Collect(Type type, IReadOnlyList<PropertyInfo> owners)
    {
        foreach (var property in type.GetProperties(BindingFlags.Public | BindingFlags.Instance))
        {
            var range = property.GetCustomAttribute<RangeAttribute>();
            OptionSlot Slot(string name, bool required) => new(name, owners, property, required, range);

            if (property.GetCustomAttribute<ArgumentAttribute>() is { } argument)
                _arguments.Add(argument.Name, Slot(argument.Name, argument.Required));
            if (property.GetCustomAttribute<BlockAttribute>() is { } block)
                _blocks.Add(block.Name, Slot(block.Name, block.Required));
            if (property.IsDefined(typeof(LabelAttribute))) Label = Slot("", true);
            if (property.IsDefined(typeof(BlockSequenceAttribute))) AddSequence(Slot("", false));
            if (!property.IsDefined(typeof(InlineAttribute))) continue;
            IReadOnlyList<PropertyInfo> path = [.. owners, property];
            _inlined.Add(path);
            Collect(property.PropertyType, path);
        }
    }

    private void AddSequence(OptionSlot slot)
    {
        Sequence = slot;
        var kind = ValueTypes.ListElement(slot.Type)
            ?? throw new InvalidOperationException($"{_type}.{slot.Property.Name} is no list");
        foreach (var type in BlockRecordAttribute.FindIn(kind.Assembly))
            if (kind.IsAssignableFrom(type) && type.GetCustomAttribute<BlockNameAttribute>() is { } name)
                _members.Add(name.Name, type);
    }
}

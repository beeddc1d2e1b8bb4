using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Tests.Reference;

/// <summary>An option record as the reference shows it: rows of its own, and records that it takes as a whole.
/// </summary>
internal sealed class OptionBody
{
    public OptionBody(Type type)
    {
        Schema = RecordSchema.Of(type);
        Defaults = Schema.Create();
        var slots = Schema.Arguments.Values.OrderByDescending(slot => slot.Required).Concat(Schema.Blocks.Values)
            .Select(slot => (Slot: slot, Part: PartOf(type, slot))).ToList();
        Rows = [.. slots.Where(one => one.Part is null).Select(one => one.Slot)];
        Parts = [.. slots.Select(one => one.Part).OfType<Part>().DistinctBy(part => part.Type)];
    }

    public RecordSchema Schema { get; }

    public object Defaults { get; }

    /// <summary>Required arguments, other arguments, blocks.</summary>
    public IReadOnlyList<OptionSlot> Rows { get; }

    public IReadOnlyList<Part> Parts { get; }

    /// <summary>The blocks among its rows, and the members of its sequence.</summary>
    public IEnumerable<(string Name, Type Type)> Blocks =>
        Rows.Where(IsBlock).Select(slot => (slot.Name, RecordOf(slot)))
            .Concat(Schema.Members.Select(member => (member.Key, member.Value)));

    public static Type RecordOf(OptionSlot block) => ValueTypes.ListElement(block.Type) ?? block.Type;

    public bool IsBlock(OptionSlot slot) => Schema.Blocks.Values.Contains(slot);

    /// <returns>Null for a row of its own. An inlined record with a required argument is the heart of its page, and
    /// stays there.</returns>
    private Part? PartOf(Type type, OptionSlot slot)
    {
        var outermost = slot.Owners.Count > 0 ? slot.Owners[0] : slot.Property;
        if (outermost.DeclaringType != type && type.BaseType is { IsAbstract: false } parent)
            return new Part(parent, Defaults);
        var owner = Defaults;
        foreach (var inlined in slot.Owners)
        {
            owner = inlined.GetValue(owner)!;
            if (!RecordSchema.Of(inlined.PropertyType).Arguments.Values.Any(argument => argument.Required))
                return new Part(inlined.PropertyType, owner);
        }

        return null;
    }

    /// <summary>A record that is inlined or inherited from, with the defaults that it has here.</summary>
    public sealed record Part(Type Type, object Defaults);
}

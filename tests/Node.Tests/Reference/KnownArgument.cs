using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Tests.Reference;

/// <summary>An argument at one of its places. An argument of a shared record has several places.</summary>
/// <param name="Page">The component, stage or block of the node.</param>
/// <param name="Blocks">The blocks between it and the argument, outer ones first.</param>
/// <param name="Slot">The argument.</param>
/// <param name="Default">As the configuration writes it; "" for none.</param>
internal sealed partial record KnownArgument(string Page, IReadOnlyList<string> Blocks, OptionSlot Slot, string Default)
{
    /// <summary>Equal for all places of one argument.</summary>
    public (Type Record, string Name) Key => (Slot.Property.DeclaringType!, Slot.Name);

    /// <summary>The page, then the blocks.</summary>
    public IReadOnlyList<string> Path { get; } = [Page, .. Blocks];

    /// <summary>All but those whose comment, or that of a block around them, says that they have no effect.</summary>
    public static IEnumerable<KnownArgument> FindAll()
    {
        var comments = new DocComments();
        return ComponentPages.Names.SelectMany(page => Find(comments, page, [], ComponentPages.RecordOf(page)));
    }

    private static IEnumerable<KnownArgument> Find(DocComments comments, string page, string[] blocks, Type type)
    {
        if (NoEffect().IsMatch(comments.Of(type))) return [];
        var schema = RecordSchema.Of(type);
        var initial = schema.Create();
        bool HasEffect(OptionSlot slot) =>
            !NoEffect().IsMatch(comments.Of(slot.Property.DeclaringType!, slot.Property.Name));

        var own = schema.Arguments.Values.Where(HasEffect).Select(slot => new KnownArgument(
            page, blocks, slot, slot.Required ? ""
                : ComponentPages.WriteValue(ProgramValues.ToValue(slot.Get(initial)))));
        var inner = schema.Blocks.Values.Where(HasEffect)
            .Select(slot => (slot.Name, Type: ValueTypes.ListElement(slot.Type) ?? slot.Type))
            .Concat(schema.Members.Where(member => !ComponentPages.Names.Contains(member.Key))
                .Select(member => (Name: member.Key, Type: member.Value)));
        return own.Concat(inner.SelectMany(block => Find(comments, page, [.. blocks, block.Name], block.Type)));
    }

    [GeneratedRegex(@"^((`[^`]+` h|The block h|H)as no effect|Accepted for compatibility)")]
    public static partial Regex NoEffect();
}

using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Maps locations in the converted text back to the fields of the Promtail file.</summary>
internal sealed class BlockOrigins
{
    public static readonly BlockOrigins None = new();

    // Outer blocks come before their inner blocks.
    private readonly List<(SourcePlace Block, Section Origin)> _blocks = [];

    private BlockOrigins()
    {
    }

    /// <param name="written">The generated blocks, in the order of the text.</param>
    /// <param name="text">The converted text.</param>
    public BlockOrigins(IReadOnlyList<AlloyBlock> written, SourceFile text) => Add(written, Parser.Parse(text).Body);

    /// <returns>The location of the key or value with the same text in the Promtail section that the block was
    /// converted from, or else the location of that section. Null if the converted location is in no block with a known
    /// origin.</returns>
    public SourcePlace? Find(SourcePlace converted)
    {
        var at = _blocks.FindLastIndex(
            one => one.Block.Offset <= converted.Offset && converted.Offset < one.Block.End);
        if (at < 0) return null;
        var origin = _blocks[at].Origin;
        return FindText(origin.Map, TextOf(converted.Text)) ?? origin.Place;
    }

    private void Add(IReadOnlyList<AlloyBlock> written, BodySyntax body)
    {
        foreach (var (block, syntax) in written.Zip(body.Statements.OfType<BlockSyntax>()))
        {
            if (block.Origin is { } origin) _blocks.Add((syntax.Place, origin));
            Add(block.Blocks, syntax.Body);
        }
    }

    private static string TextOf(ReadOnlySpan<char> converted)
    {
        if (converted is ['`', .. var raw, '`']) return raw.ToString();
        return converted is ['"', .. var inside, '"'] && StringLiteral.TryDecode(inside, out var text, out _)
            ? text : converted.ToString();
    }

    private static SourcePlace? FindText(YamlNode node, string text) => node switch
    {
        YamlScalar scalar => scalar.Text == text ? scalar.Place : null,
        YamlList list => FindFirst(list.Items, text),
        YamlMap map => FindFirst(map.Entries.SelectMany(entry => new[] { entry.Key, entry.Value }), text),
        _ => null,
    };

    private static SourcePlace? FindFirst(IEnumerable<YamlNode> nodes, string text) =>
        nodes.Select(node => FindText(node, text)).FirstOrDefault(place => place is not null);
}

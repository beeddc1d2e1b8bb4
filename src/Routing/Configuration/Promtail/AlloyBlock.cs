using System.Text;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>A block of the Alloy configuration that is being generated, with its attributes and nested blocks in
/// order.</summary>
/// <param name="name">The block's name, such as <c>loki.write</c>.</param>
/// <param name="label">The block's label, or null.</param>
internal sealed class AlloyBlock(string name, string? label = null)
{
    private readonly List<string> _comments = [];
    private readonly List<(string Name, string Expression)> _attributes = [];
    private readonly List<AlloyBlock> _blocks = [];

    /// <summary>The section of the Promtail file that the block was converted from. If null, the enclosing block's
    /// origin applies.</summary>
    public Section? Origin { get; set; }

    public IReadOnlyList<AlloyBlock> Blocks => _blocks;

    public bool IsEmpty => _attributes.Count == 0 && _blocks.Count == 0;

    /// <summary>Returns the expression that refers to an export of this component.</summary>
    public string Export(string export) => $"{name}.{label}.{export}";

    public bool Has(string attribute) => _attributes.Exists(set => set.Name == attribute);

    /// <returns>The expression of an attribute; null if it is not set.</returns>
    public string? Get(string attribute) => _attributes.Find(set => set.Name == attribute).Expression;

    public void Set(string attribute, string expression)
    {
        _attributes.RemoveAll(set => set.Name == attribute);
        _attributes.Add((attribute, expression));
    }

    public AlloyBlock Add(string blockName)
    {
        var block = new AlloyBlock(blockName);
        _blocks.Add(block);
        return block;
    }

    public void Add(AlloyBlock block) => _blocks.Add(block);

    /// <summary>Adds a comment line above the block. Pass the text without the slashes.</summary>
    public void Comment(string line) => _comments.Add(line);

    public void WriteTo(StringBuilder text)
    {
        foreach (var comment in _comments) WriteComment(comment, text);
        text.Append(name).Append(label is null ? " {" : $" \"{label}\" {{");
        if (!IsEmpty) text.Append('\n');
        foreach (var (attribute, expression) in _attributes)
            text.Append(attribute).Append(" = ").Append(expression).Append('\n');
        for (var index = 0; index < _blocks.Count; index++)
        {
            if (index > 0 || _attributes.Count > 0) text.Append('\n');
            _blocks[index].WriteTo(text);
        }
        text.Append("}\n");
    }

    public static void WriteComment(string comment, StringBuilder text)
    {
        text.Append("// ");
        foreach (var character in comment.TrimEnd())
            text.Append(char.IsControl(character) || character is '\u2028' or '\u2029' ? ' ' : character);
        text.Append('\n');
    }
}

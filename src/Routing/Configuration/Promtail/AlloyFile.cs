using System.Text;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>The Alloy configuration that is being generated. Components of the same name get unique labels.</summary>
internal sealed class AlloyFile
{
    private readonly List<AlloyBlock> _blocks = [];
    private readonly HashSet<(string Component, string Label)> _taken = [];
    private readonly List<string> _header = [];

    public IReadOnlyList<AlloyBlock> Blocks => _blocks;

    /// <summary>Creates a component with a unique label. The caller appends it later, at its place in the
    /// file.</summary>
    /// <param name="component">Name of the component.</param>
    /// <param name="wanted">The preferred label. If it is taken, _2, _3 and so on is appended.</param>
    public AlloyBlock Create(string component, string wanted)
    {
        var label = wanted;
        for (var number = 2; !_taken.Add((component, label)); number++) label = $"{wanted}_{number}";
        return new AlloyBlock(component, label);
    }

    public void Append(AlloyBlock block) => _blocks.Add(block);

    /// <summary>Adds a comment line at the beginning of the file. Pass the text without the slashes.</summary>
    public void Header(string line) => _header.Add(line);

    /// <summary>Turns any text into a valid label: letters, digits and underscores, not starting with a
    /// digit.</summary>
    public static string LabelOf(string text)
    {
        var label = string.Concat(text.EnumerateRunes().Select(rune =>
            rune.IsAscii && char.IsAsciiLetterOrDigit((char)rune.Value) ? rune.ToString() : "_"));
        return label.Length == 0 || char.IsAsciiDigit(label[0]) ? "_" + label : label;
    }

    /// <summary>Returns the unformatted text.</summary>
    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (var line in _header) AlloyBlock.WriteComment(line, text);
        foreach (var block in _blocks)
        {
            if (text.Length > 0) text.Append('\n');
            block.WriteTo(text);
        }
        return text.ToString();
    }
}

using System.Text;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Weir.Support;

namespace Weir.Node.Tests.Reference;

/// <summary>The doc comments of the source, as Markdown.</summary>
internal sealed partial class DocComments
{
    private readonly Dictionary<string, string> _summaries = [];

    public DocComments()
    {
        var source = Path.Combine(Repository.Root, "src");
        foreach (var file in Directory.EnumerateFiles(source, "*.cs", SearchOption.AllDirectories))
            if (!file.Contains("/obj/", StringComparison.Ordinal)) Read(File.ReadLines(file));
    }

    /// <returns>"" when the type has no comment.</returns>
    public string Of(Type type) => _summaries.GetValueOrDefault(type.Name, "");

    /// <summary>The comment of a property, or of the interface's property that it inherits the comment of.</summary>
    /// <returns>"" when there is none.</returns>
    public string Of(Type declaring, string property)
    {
        IEnumerable<Type> types = [declaring, .. declaring.GetInterfaces()];
        return types.Select(type => _summaries.GetValueOrDefault($"{type.Name}.{property}", ""))
            .FirstOrDefault(text => text.Length > 0, "");
    }

    private void Read(IEnumerable<string> lines)
    {
        var (type, comment) = ("", new StringBuilder());
        foreach (var line in lines.Select(line => line.Trim()))
        {
            if (line.StartsWith("///", StringComparison.Ordinal)) comment.Append(line.AsSpan(3)).Append('\n');
            else if (TypeHead().Match(line) is { Success: true } head)
            {
                type = head.Groups["name"].Value;
                Add(type, comment);
            }
            else if (PropertyHead().Match(line) is { Success: true } property)
                Add($"{type}.{property.Groups["name"].Value}", comment);
            else if (!line.StartsWith('[')) comment.Clear(); // attributes stand between a comment and its member
        }
    }

    private void Add(string name, StringBuilder comment)
    {
        var text = comment.ToString();
        comment.Clear();
        if (!text.Contains("<summary>", StringComparison.Ordinal)) return;
        var doc = XElement.Parse($"<doc>{text}</doc>");
        _summaries[name] = Format(doc.Element("summary")!);
        foreach (var parameter in doc.Elements("param"))
            _summaries.TryAdd($"{name}.{parameter.Attribute("name")!.Value}", Format(parameter));

        static string Format(XElement element) =>
            Spaces().Replace(string.Concat(element.Nodes().Select(Markdown)), " ").Trim();
    }

    private static string Markdown(XNode node) => node switch
    {
        XText text => text.Value,
        XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
        XElement element => (element.Attribute("cref") ?? element.Attribute("name"))?.Value ?? element.Value,
        _ => "",
    };

    [GeneratedRegex(@"^(public|internal|private)[a-z ]* (record struct|record|class|interface) (?<name>\w+)")]
    private static partial Regex TypeHead();

    [GeneratedRegex(@"^(public )?[^=(]+ (?<name>\w+) \{ get;")]
    private static partial Regex PropertyHead();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}

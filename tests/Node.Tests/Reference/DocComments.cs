using System.Text;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Weir.Support;

namespace Weir.Node.Tests.Reference;

/// <summary>The doc comments of the source, as Markdown.</summary>
internal sealed partial class DocComments
{
    private const int IndentWidth = 4;

    private readonly Dictionary<string, string> _summaries = [];

    public DocComments()
    {
        var source = Path.Combine(Repository.Root, "src");
        foreach (var file in Directory.EnumerateFiles(source, "*.cs", SearchOption.AllDirectories))
            if (!file.Contains("/obj/", StringComparison.Ordinal)) Read(File.ReadLines(file));
    }

    /// <returns>"" when the type has no comment.</returns>
    public string Of(Type type) => _summaries.GetValueOrDefault(GetKey(type), "");

    /// <summary>The comment of a property, or of the interface's property that it inherits the comment of.</summary>
    /// <returns>"" when there is none.</returns>
    public string Of(Type declaring, string property)
    {
        IEnumerable<Type> types = [declaring, .. declaring.GetInterfaces()];
        return types.Select(type => _summaries.GetValueOrDefault($"{GetKey(type)}.{property}", ""))
            .FirstOrDefault(text => text.Length > 0, "");
    }

    /// <summary>The full name without type arguments. Short names repeat across namespaces and outer types.</summary>
    private static string GetKey(Type type) =>
        $"{(type.IsNested ? GetKey(type.DeclaringType!) : type.Namespace)}.{type.Name.Split('`')[0]}";

    private void Read(IEnumerable<string> lines)
    {
        var comment = new StringBuilder();

        // The namespace or type that declares the members at each indentation.
        var owners = new Dictionary<int, string>();
        foreach (var indented in lines)
        {
            var line = indented.TrimStart();
            var indent = indented.Length - line.Length;
            var owner = owners.GetValueOrDefault(indent);
            if (line.StartsWith("///", StringComparison.Ordinal)) comment.Append(line.AsSpan(3)).Append('\n');
            else if (line.Split(' ', ';') is ["namespace", var name, ""]) owners[0] = name;
            else if (TypeHead().Match(line) is { Success: true } head)
            {
                var type = $"{owner}.{head.Groups["name"].Value}";
                owners[indent + IndentWidth] = type;
                Add(type, comment);
            }
            else if (PropertyHead().Match(line) is { Success: true } property)
                Add($"{owner}.{property.Groups["name"].Value}", comment);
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

    [GeneratedRegex(@"^(public|internal|private)[a-z ]* (record|struct|class|interface) (?<name>\w+)")]
    private static partial Regex TypeHead();

    [GeneratedRegex(@"^[^=(]+? (?<name>\w+) (\{ get;|=>)|^public \w+ (?<name>\w+)$")]
    private static partial Regex PropertyHead();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}

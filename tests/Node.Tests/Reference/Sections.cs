using System.Text.RegularExpressions;

namespace Weir.Node.Tests.Reference;

/// <summary>Where each option record is described, once: on the page that uses it, or among the shared blocks.
/// </summary>
internal sealed partial class Sections
{
    public const string SharedPage = "shared-blocks";

    private const int TitleNamesMax = 3;
    private const int SmallBlockRowsMax = 6;

    private readonly Dictionary<Type, string> _pages = [];
    private readonly List<Use> _uses = [];
    private readonly List<Section> _sections = [];

    public Sections(IReadOnlyDictionary<string, Type> pages)
    {
        foreach (var (page, type) in pages) _pages.TryAdd(type, page);
        foreach (var (page, type) in pages) Collect(page, [], type, []);
        foreach (var page in _uses.GroupBy(use => use.Type).Where(NeedsSection).GroupBy(PageOf))
        {
            var titles = page.Select(TitleOf).ToList();
            _sections.AddRange(page.Zip(titles, (uses, title) => new Section(
                uses.Key, page.Key, titles.Count(other => other == title) == 1 ? title : PathOf(uses, page.Key))));
        }
    }

    public IEnumerable<Section> On(string page) => _sections.Where(section => section.Page == page);

    /// <returns>Null for a block whose rows, if it has any, stand in the table of its parent.</returns>
    public Section? Of(Type type) => _pages.TryGetValue(type, out var page)
        ? new Section(type, page, $"`{page}`")
        : _sections.Find(section => section.Type == type);

    private void Collect(string page, string[] path, Type type, HashSet<Type> seen)
    {
        var body = new OptionBody(type);
        var inner = body.Parts.Select(part => (Name: "", part.Type)).Concat(body.Blocks);
        foreach (var (name, record) in inner)
        {
            if (_pages.ContainsKey(record) || new OptionBody(record).Schema.Slots.Count == 0) continue;
            string[] within = name.Length == 0 ? path : [.. path, name];
            _uses.Add(new Use(record, type, page, name, within));
            if (seen.Add(record)) Collect(page, within, record, seen);
        }
    }

    /// <summary>A block of a few rows that stands in one place needs none.</summary>
    private static bool NeedsSection(IGrouping<Type, Use> uses)
    {
        var body = new OptionBody(uses.Key);
        return uses.DistinctBy(use => (use.Owner, use.Name)).Count() > 1 || uses.First().Name.Length == 0
            || body.Rows.Count > SmallBlockRowsMax || body.Parts.Count > 0 || body.Schema.Sequence is not null;
    }

    private static string PageOf(IEnumerable<Use> uses) =>
        uses.Select(use => use.Page).Distinct().ToList() is [var only] ? only : SharedPage;

    /// <summary>The names of its blocks. A record that is never a block goes by the words of its type.</summary>
    private static string TitleOf(IGrouping<Type, Use> uses)
    {
        var names = uses.Where(use => use.Name.Length > 0).Select(use => $"`{use.Name}`").Distinct().ToList();
        if (names.Count > TitleNamesMax) return $"{names[0]} and others";
        if (names.Count > 0) return string.Join(", ", names);
        var words = Word().Matches(uses.Key.Name).Select(word => word.Value).Where(word => word != "Options");
        return string.Join(' ', words.Select((word, index) => word is "Http" or "Tls" or "Otlp"
            ? word.ToUpperInvariant() : index == 0 ? word : word.ToLowerInvariant())) + " settings";
    }

    /// <summary>Tells blocks of one name apart, as in <c>endpoint > oauth2</c>.</summary>
    private static string PathOf(IEnumerable<Use> uses, string page)
    {
        var first = uses.First(use => use.Name.Length > 0);
        var path = $"`{string.Join(" > ", first.Path)}`";
        return page == SharedPage ? $"{path} as in `{first.Page}`" : path;
    }

    [GeneratedRegex("[A-Z][a-z0-9]*")]
    private static partial Regex Word();

    /// <param name="Name">Empty where the record is inlined or inherited from.</param>
    private sealed record Use(Type Type, Type Owner, string Page, string Name, string[] Path);
}

internal sealed partial record Section(Type Type, string Page, string Title)
{
    public string LinkFrom(string page) => $"{(page == Page ? "" : $"{Page}.md")}#{AnchorOf(Title)}";

    /// <summary>As GitHub makes it of a heading.</summary>
    public static string AnchorOf(string heading) =>
        Punctuation().Replace(heading.ToLowerInvariant(), "").Replace(' ', '-');

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();
}

namespace Weir.Routing.Fleet;

/// <summary>Which file a node gets, by the names of the files alone.</summary>
/// <remarks><c>HOST.alloy</c> is that of a host. <c>role=web,env=live.alloy</c> is for nodes with these attributes; of
/// several that fit, the one with the most. <c>default.alloy</c> is for all others.</remarks>
public static class FileSelection
{
    public const string Extension = ".alloy";

    private const string Default = "default" + Extension;

    /// <param name="files">Names without folders.</param>
    /// <param name="names">What the node is called: its id, the name of its host.</param>
    /// <returns>Null: there is none for it.</returns>
    public static string? Find(
        IReadOnlyCollection<string> files, IReadOnlyCollection<string> names,
        IReadOnlyDictionary<string, string> attributes)
    {
        if (files.FirstOrDefault(file => names.Contains(StemOf(file)) && file != Default) is { } own) return own;
        return files.Where(file => file.Contains('=', StringComparison.Ordinal))
            .Select(file => (File: file, Wanted: StemOf(file).Split(',')))
            .Where(one => one.Wanted.All(pair => IsMet(pair, attributes)))
            .OrderByDescending(one => one.Wanted.Length).ThenBy(one => one.File, StringComparer.Ordinal)
            .Select(one => one.File).FirstOrDefault() ?? (files.Contains(Default) ? Default : null);
    }

    private static string StemOf(string file) => file[..^Extension.Length];

    internal static bool IsMet(string pair, IReadOnlyDictionary<string, string> attributes) =>
        pair.Split('=', 2) is [var name, var value] && attributes.TryGetValue(name.Trim(), out var has)
        && has == value.Trim();
}

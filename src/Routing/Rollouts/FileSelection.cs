namespace Weir.Routing.Rollouts;

/// <summary>Selects the configuration file for a node, using only the names of the files.</summary>
/// <remarks><c>HOST.alloy</c> is for one host. <c>role=web,env=live.alloy</c> is for nodes with these attributes; if
/// several such files match, the one with the most attributes wins. <c>default.alloy</c> is for all other
/// nodes.</remarks>
public static class FileSelection
{
    public const string Extension = ".alloy";

    /// <summary>The attribute in which <c>remotecfg</c> sends the name of its host.</summary>
    internal const string HostAttribute = "collector.hostname";

    private const string Default = "default" + Extension;

    /// <summary>Finds a managed host's file. A file that names the full host name, <c>web1.example.com.alloy</c>, wins
    /// over one that names only the part before the first dot, <c>web1.alloy</c>. The same order applies to files that
    /// select by <see cref="HostAttribute"/>.</summary>
    /// <returns>Null if no file matches the host.</returns>
    internal static string? FindForHost(
        IReadOnlyCollection<string> files, string id, string host, IReadOnlyDictionary<string, string> attributes) =>
        FindOwn(files, [id, host]) ?? FindOwn(files, [Shorten(host)])
        ?? FindShared(files, attributes, ShortenHost(attributes));

    /// <summary>Cuts <see cref="HostAttribute"/> at its first dot.</summary>
    private static IReadOnlyDictionary<string, string> ShortenHost(IReadOnlyDictionary<string, string> attributes) =>
        attributes.TryGetValue(HostAttribute, out var host)
            ? new Dictionary<string, string>(attributes, StringComparer.Ordinal) { [HostAttribute] = Shorten(host) }
            : attributes;

    internal static string Shorten(string host) => host.Split('.')[0];

    private static string? FindOwn(IReadOnlyCollection<string> files, IReadOnlyCollection<string> names) =>
        files.FirstOrDefault(file => names.Contains(StemOf(file)) && file != Default);

    /// <param name="shortened">The attributes with the short host name. Files are matched against these, unless some
    /// file names the host in full.</param>
    private static string? FindShared(
        IReadOnlyCollection<string> files, IReadOnlyDictionary<string, string> attributes,
        IReadOnlyDictionary<string, string> shortened)
    {
        var isNamedInFull = files.Any(file => Matches(file, attributes) && !Matches(file, shortened));
        var best = files.Where(file => Matches(file, isNamedInFull ? attributes : shortened))
            .OrderByDescending(file => file.Split(',').Length).ThenBy(file => file, StringComparer.Ordinal)
            .FirstOrDefault();
        return best ?? (files.Contains(Default) ? Default : null);
    }

    private static bool Matches(string file, IReadOnlyDictionary<string, string> attributes) =>
        file.Contains('=', StringComparison.Ordinal) && StemOf(file).Split(',').All(pair => IsMet(pair, attributes));

    private static string StemOf(string file) => file[..^Extension.Length];

    internal static bool IsMet(string pair, IReadOnlyDictionary<string, string> attributes) =>
        pair.Split('=', 2) is [var name, var value] && attributes.TryGetValue(name.Trim(), out var has)
        && has == value.Trim();
}

using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Rollouts;

/// <summary>An immutable folder of configuration files for managed hosts, identified by the hash of its
/// content.</summary>
/// <seealso href="docs/formats/revisions.md"/>
internal sealed class Revision
{
    public const int FilesMax = 256;

    /// <summary>The limit on the total size of all names and texts. As JSON, they must fit into the 1 MiB that a host
    /// forwards to a writer.</summary>
    public const int BytesMax = 512 << 10;

    private const int ShortIdLength = 12;

    private readonly string[] _names;

    /// <param name="files">Texts by file name.</param>
    public Revision(IEnumerable<KeyValuePair<string, string>> files)
    {
        Files = files.ToImmutableSortedDictionary(StringComparer.Ordinal);
        _names = [.. Files.Keys];
        Id = Files.Count == 0 ? "" : Hash(string.Concat(Files.Select(file => $"{Hash(file.Value)}  {file.Key}\n")));
    }

    /// <summary>The revision without files, with which every host runs its local configuration. Its id is "".</summary>
    public static Revision Empty { get; } = new([]);

    public string Id { get; }

    /// <summary>Texts by file name, in ordinal order.</summary>
    public ImmutableSortedDictionary<string, string> Files { get; }

    public IEnumerable<SourceFile> Sources => Files.Select(file => new SourceFile(file.Key, file.Value));

    /// <summary>Formats an id for people.</summary>
    public static string Shorten(string id) => id.Length == 0 ? "local" : id[..Math.Min(id.Length, ShortIdLength)];

    /// <returns>The name of the host's file; null if no file matches it, or the host is not managed.</returns>
    public string? FindFile(Member host)
    {
        var managed = host.State.Managed;
        if (managed is null) return null;
        // Match by the full host name, unless the operator gave the node another name than the default, which is the
        // host name up to the first dot.
        var hasDefaultName = FileSelection.Shorten(managed.HostName) == host.State.Name;
        var name = hasDefaultName ? managed.HostName : host.State.Name;
        return FileSelection.FindForHost(_names, host.Id, name, managed.Attributes);
    }

    public static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}

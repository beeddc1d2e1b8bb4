using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Finds the files that a path may have named before a deploy moved a link in it. If <c>current</c> points at
/// <c>releases/3</c>, those of <c>current/app.log</c> are <c>releases/*/app.log</c>.</summary>
internal static class OtherReleases
{
    /// <summary>Maximum number of entries in a folder of releases. A larger folder is assumed to be something else, and
    /// is not searched, because that would slow down the start.</summary>
    private const int NamesMax = 256;

    public static List<Sibling> List(string path, LogFileSystem fileSystem)
    {
        var files = new List<Sibling>();
        for (var link = Path.GetDirectoryName(path); link is not null; link = Path.GetDirectoryName(link))
        {
            foreach (var release in ListBesideTarget(link, fileSystem))
            {
                var name = release + path[link.Length..];
                if (fileSystem.TryStat(name, out var facts, out _)) files.Add(new Sibling(name, facts));
            }
        }

        return files;
    }

    private static string[] ListBesideTarget(string link, LogFileSystem fileSystem)
    {
        try
        {
            var releases = Path.GetDirectoryName(SymbolicLink.FindTarget(link));
            var names = releases is null ? [] : fileSystem.List(releases);
            return names.Length <= NamesMax ? names : [];
        }
        catch (Exception unlisted) when (unlisted is IOException or UnauthorizedAccessException)
        {
            return []; // an unreadable folder yields no candidates
        }
    }
}

using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>A file that <c>ignore_older_than</c> has left out, as it was at that time.</summary>
internal sealed record IgnoredFile(string Path, FileFacts Facts)
{
    private const string Version = "1";

    /// <summary>Formats what identifies a file in a stored row. The device number is left out, because it can change at
    /// a reboot.</summary>
    /// <seealso href="docs/formats/file-positions.md"/>
    public static string Identify(in FileFacts file) =>
        string.Create(CultureInfo.InvariantCulture, $"{Version} {file.Identity.Inode} {file.Born}");
}

using Weir.Support;

namespace Weir.EndToEnd.Tests.Releases;

/// <summary>The last release, as <c>renew.sh</c> has recorded it.</summary>
internal static class LastRelease
{
    public static readonly string Folder = Path.Combine(Repository.Root, "tests", "EndToEnd.Tests", "Releases");

    /// <summary>The folder of the build that is to write its storage; null in an ordinary run.</summary>
    public static readonly string? BuildToRecord = Environment.GetEnvironmentVariable("WEIR_WRITE_RELEASE");

    public static string Commit => File.ReadAllText(Path.Combine(Folder, "last", "commit")).Trim();
}

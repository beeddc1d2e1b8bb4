using Weir.Node.Platform.Linux;

namespace Weir.Node.Spool;

/// <summary>Marks a spool that began with 0.9.0 or later. An older one keeps the defaults that decide its labels, so
/// that an upgrade changes no stream.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal static class SpoolDefaults
{
    private const string FileName = "defaults";
    private const string Version = "1\n";

    /// <summary>Call it before the index is created, so that a crash cannot make a new spool look old.</summary>
    public static void RecordNew(string spoolPath) =>
        WholeFile.Replace(Path.Combine(spoolPath, FileName), Version, UnixFileMode.UserRead | UnixFileMode.UserWrite);

    public static bool IsUpgraded(string spoolPath) =>
        File.Exists(Path.Combine(spoolPath, SpoolSchema.FileName)) && !File.Exists(Path.Combine(spoolPath, FileName));
}

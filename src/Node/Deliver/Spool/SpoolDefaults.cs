using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Deliver.Spool;

/// <summary>Writes and reads the marker files for a spool's label defaults. A spool without a marker keeps the labels
/// that it has always sent, so that an upgrade changes no stream or series.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal static class SpoolDefaults
{
    private const string FileName = "defaults";
    private const string HostNameFileName = "full-host-name";
    private const string Version = "1\n";

    // Files that show that a spool has been used. The index alone is not enough, because it can be lost and rebuilt.
    private static readonly string[] SignsOfUse = [SpoolSchema.FileName, FileName, "node-id"];

    /// <summary>Call it before the index is created, so that a crash cannot make a new spool look old.</summary>
    public static void RecordNew(string spoolPath)
    {
        if (!KeepsShortHostName(spoolPath))
            WholeFile.Replace(Path.Combine(spoolPath, HostNameFileName), Version, WholeFile.Private);
        WholeFile.Replace(Path.Combine(spoolPath, FileName), Version, WholeFile.Private);
    }

    /// <summary>Whether the spool lacks the marker for the labels of <c>stage.geoip</c>.</summary>
    public static bool IsUpgraded(string spoolPath) =>
        HasFile(spoolPath, SpoolSchema.FileName) && !HasFile(spoolPath, FileName);

    /// <summary>Whether the spool lacks the marker for full host names. Opening the spool does not change the
    /// result.</summary>
    public static bool KeepsShortHostName(string spoolPath) =>
        !HasFile(spoolPath, HostNameFileName) && Array.Exists(SignsOfUse, name => HasFile(spoolPath, name));

    private static bool HasFile(string spoolPath, string name) => File.Exists(Path.Combine(spoolPath, name));
}

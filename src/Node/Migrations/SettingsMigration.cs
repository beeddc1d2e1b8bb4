using System.Globalization;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Checksums;

namespace Weir.Node.Migrations;

/// <summary>Creates the spool's file <c>settings</c>, once. If the release that created the spool had other defaults,
/// they become settings, so that an upgrade changes no stream or series and stops no delivery.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal static class SettingsMigration
{
    public const string FileName = "settings";

    private const string Version = "1";

    /// <summary>Releases 0.9.0 to 0.12.0 wrote this file into each spool that they created.</summary>
    private const string GeoIpMarker = "defaults";

    /// <summary>Releases 0.11.0 and 0.12.0 wrote this file into each spool that they created.</summary>
    private const string HostNameMarker = "full-host-name";

    /// <summary>Writes the file, unless it exists. The caller holds the spool's lock.</summary>
    /// <param name="index">Null for a new spool. Its file must be written before its index, so that a crash cannot make
    /// the spool look old.</param>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    public static void Run(string spoolPath, SqliteDatabase? index)
    {
        var path = Path.Combine(spoolPath, FileName);
        if (File.Exists(path)) return;
        List<string> lines = [Version, .. ListLabelSettings(spoolPath)];
        if (index is not null) lines.AddRange(ListExemptEndpoints(index));
        WholeFile.Replace(path, string.Join('\n', lines) + '\n', WholeFile.Private);
    }

    /// <summary>Returns the lines about labels that <see cref="Run"/> would write.</summary>
    public static List<string> ListLabelSettings(string spoolPath)
    {
        // The index alone does not show whether a spool has been used, because it can be lost and rebuilt.
        var segments = Path.Combine(spoolPath, "segments");
        var hasData = Has("spool.db")
            || (Directory.Exists(segments) && Directory.EnumerateFiles(segments, "*.seg").Any());
        var wasUsed = hasData || Has(GeoIpMarker) || Has("node-id");

        var lines = new List<string>();
        if (wasUsed && !Has(HostNameMarker)) lines.Add("hostname.form short");
        if (hasData && !Has(GeoIpMarker)) lines.Add("geoip.set_labels never");
        return lines;

        bool Has(string name) => File.Exists(Path.Combine(spoolPath, name));
    }

    /// <summary>Releases up to 0.9.0 did not test URLs, so a test must not hold the lanes of an endpoint that they have
    /// used. Releases 0.10.0 to 0.12.0 marked each destination that they loaded, and stored its exemptions
    /// themselves.</summary>
    private static List<string> ListExemptEndpoints(SqliteDatabase index)
    {
        using var endpoints = index.Query(
            "SELECT DISTINCT component, context FROM positions WHERE key GLOB 'endpoint *' ORDER BY 1, 2");
        using var mark = index.Query("SELECT 1 FROM positions WHERE component = 'endpoint successes' AND key = ?");
        var lines = new List<string>();
        while (endpoints.Step())
        {
            var destination = endpoints.Text(0);
            var hash = Fnv1a.Add(Fnv1a.Start, destination).ToString("x16", CultureInfo.InvariantCulture);
            var isMarked = mark.Bind(1, $"{hash}/configured").Step();
            mark.Reset();
            if (isMarked) continue;
            lines.Add($"endpoint.exempt {Uri.EscapeDataString(destination)} {Uri.EscapeDataString(endpoints.Text(1))}");
        }

        return lines;
    }
}

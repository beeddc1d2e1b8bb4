using Weir.Node.Migrations;

namespace Weir.Node.Deliver.Spool;

/// <summary>The settings in the spool's file <c>settings</c>, which keep an installation's labels and delivery as they
/// are when a default changes. A new spool has none.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal sealed record SpoolSettings
{
    /// <summary>Whether <c>--hostname.form</c> defaults to <c>short</c>.</summary>
    public bool HasShortHostName { get; private init; }

    /// <summary>Whether <c>set_labels = "auto"</c> of <c>stage.geoip</c> means <c>never</c>.</summary>
    public bool OmitsGeoIpLabels { get; private init; }

    /// <summary>The endpoints whose lanes are not held if they accept an invalid test request.</summary>
    public IReadOnlyCollection<(string Destination, string Address)> ExemptEndpoints { get; private init; } = [];

    /// <summary>Reads the settings, and changes nothing. The spool need not exist or be open.</summary>
    public static SpoolSettings Read(string spoolPath)
    {
        var settings = new SpoolSettings();
        foreach (var line in ReadLines(spoolPath))
        {
            settings = line.Split(' ') switch
            {
                ["hostname.form", "short"] => settings with { HasShortHostName = true },
                ["geoip.set_labels", "never"] => settings with { OmitsGeoIpLabels = true },
                ["endpoint.exempt", var destination, var address] => settings with
                {
                    ExemptEndpoints =
                    [
                        .. settings.ExemptEndpoints,
                        (Uri.UnescapeDataString(destination), Uri.UnescapeDataString(address)),
                    ],
                },
                _ => settings,
            };
        }

        return settings;
    }

    private static IEnumerable<string> ReadLines(string spoolPath)
    {
        var path = Path.Combine(spoolPath, SettingsMigration.FileName);
        try
        {
            // The configuration is evaluated before the spool is opened, and so before the migration.
            return File.Exists(path) ? File.ReadAllLines(path) : SettingsMigration.ListLabelSettings(spoolPath);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return []; // as for a command of a user who may not read the storage
        }
    }
}

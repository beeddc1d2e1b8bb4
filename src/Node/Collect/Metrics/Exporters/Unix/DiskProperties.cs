using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects a disk's udev properties. Part of the <c>diskstats</c> collector.</summary>
internal sealed class DiskProperties(HostPaths host)
{
    private static readonly Family Info = Family.Gauge("node_disk_info", "Info of /sys/block/<block_device>.");
    private static readonly Family FileSystem = Family.Gauge(
        "node_disk_filesystem_info", "Info about disk filesystem.");

    private static readonly Family Mapper = Family.Gauge(
        "node_disk_device_mapper_info", "Info about disk device mapper.");

    private static readonly (string Property, Family Family)[] Ata =
    [
        ("ID_ATA_WRITE_CACHE", Family.Gauge("node_disk_ata_write_cache", "ATA disk has a write cache.")),
        ("ID_ATA_WRITE_CACHE_ENABLED",
            Family.Gauge("node_disk_ata_write_cache_enabled", "ATA disk has its write cache enabled.")),
        ("ID_ATA_ROTATION_RATE_RPM",
            Family.Gauge("node_disk_ata_rotation_rate_rpm", "ATA disk rotation rate in RPMs (0 for SSDs).")),
    ];

    private readonly Dictionary<string, string> _known = new(StringComparer.Ordinal);

    public void Collect(string device, int major, int minor, HostFiles files, FamilyPage page)
    {
        Read(major, minor, files);
        // Prefer the serial number that is printed on the disk.
        var serial = Find("SCSI_IDENT_SERIAL", "ID_SERIAL_SHORT", "ID_SERIAL");
        files.TryReadText($"{host.Sys}/block/{device}/queue/rotational", out var rotational);
        page.Add(Info, 1,
            ("device", device), ("major", major.ToString(CultureInfo.InvariantCulture)),
            ("minor", minor.ToString(CultureInfo.InvariantCulture)), ("path", Find("ID_PATH")),
            ("wwn", Find("ID_WWN")), ("model", Find("ID_MODEL")), ("serial", serial),
            ("revision", Find("ID_REVISION")), ("rotational", rotational ?? "0"));
        if (Find("ID_FS_TYPE") is { Length: > 0 } type)
        {
            page.Add(FileSystem, 1,
                ("device", device), ("type", type), ("usage", Find("ID_FS_USAGE")), ("uuid", Find("ID_FS_UUID")),
                ("version", Find("ID_FS_VERSION")));
        }

        if (Find("DM_NAME") is { Length: > 0 } name)
        {
            page.Add(Mapper, 1,
                ("device", device), ("name", name), ("uuid", Find("DM_UUID")), ("vg_name", Find("DM_VG_NAME")),
                ("lv_name", Find("DM_LV_NAME")), ("lv_layer", Find("DM_LV_LAYER")));
        }

        if (Find("ID_ATA").Length == 0) return;
        foreach (var (property, family) in Ata)
        {
            if (double.TryParse(Find(property), CultureInfo.InvariantCulture, out var value))
                page.Add(family, value, ("device", device));
        }
    }

    /// <summary>Reads a disk's udev properties, which are lines such as <c>E:ID_MODEL=…</c>.</summary>
    private void Read(int major, int minor, HostFiles files)
    {
        _known.Clear();
        if (!files.TryRead($"{host.Udev}/b{major}:{minor}", out var text)) return;
        var lines = new TextFields(text);
        while (lines.TryTakeLine(out var line))
        {
            if (!line.Rest.StartsWith("E:"u8)) continue;
            line.TakeUntil((byte)':');
            var name = files.ToText(line.TakeUntil((byte)'='));
            _known[name] = files.ToText(line.Rest);
        }
    }

    /// <returns>The first of the properties that is known; "" when none is.</returns>
    private string Find(params ReadOnlySpan<string> properties)
    {
        foreach (var property in properties)
            if (_known.TryGetValue(property, out var value) && value.Length > 0) return value;
        return "";
    }
}

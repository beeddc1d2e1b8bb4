using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects hardware vendor and product information from <c>/sys/class/dmi/id</c>.</summary>
internal sealed class DmiCollector(HostPaths host) : ICollector
{
    private static readonly Family Info = Family.Gauge(
        "node_dmi_info",
        "A metric with a constant '1' value labeled by bios_date, bios_release, bios_vendor, bios_version, "
        + "board_asset_tag, board_name, board_serial, board_vendor, board_version, chassis_asset_tag, "
        + "chassis_serial, chassis_vendor, chassis_version, product_family, product_name, product_serial, "
        + "product_sku, product_uuid, product_version, system_vendor if provided by DMI.");

    private static readonly string[] Fields =
    [
        "bios_date", "bios_release", "bios_vendor", "bios_version", "board_asset_tag", "board_name", "board_serial",
        "board_vendor", "board_version", "chassis_asset_tag", "chassis_serial", "chassis_vendor", "chassis_version",
        "product_family", "product_name", "product_serial", "product_sku", "product_uuid", "product_version",
        "system_vendor",
    ];

    // The DMI values, as labels. They are read once, because they cannot change until the host reboots.
    private (string Name, string Value)[]? _labels;

    public bool Collect(HostFiles files, FamilyPage page)
    {
        _labels ??= Read(files);
        if (_labels.Length == 0) return false;
        page.Add(Info, 1, _labels);
        return true;
    }

    private (string Name, string Value)[] Read(HostFiles files)
    {
        var labels = new List<(string, string)>();
        foreach (var field in Fields)
        {
            var file = field == "system_vendor" ? "sys_vendor" : field;
            if (files.TryRead($"{host.Sys}/class/dmi/id/{file}", out var value))
                labels.Add((field, files.ToText(value.Trim(" \t\r\n"u8))));
        }

        return [.. labels];
    }
}

using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects thermal zone temperatures and cooling device states from <c>/sys/class/thermal</c>.</summary>
internal sealed class ThermalZoneCollector(HostPaths host) : ICollector
{
    private const string ZonePrefix = "thermal_zone";
    private const string DevicePrefix = "cooling_device";

    private static readonly FileValue[] Zone =
        [new("temp", Family.Gauge("node_thermal_zone_temp", "Zone temperature in Celsius"), 0.001)];

    private static readonly FileValue[] Device =
    [
        new("cur_state",
            Family.Gauge("node_cooling_device_cur_state", "Current throttle state of the cooling device")),
        new("max_state",
            Family.Gauge("node_cooling_device_max_state", "Maximum throttle state of the cooling device")),
    ];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        foreach (var name in HostFiles.List($"{host.Sys}/class/thermal"))
        {
            var folder = $"{host.Sys}/class/thermal/{name}";
            if (!files.TryReadText($"{folder}/type", out var type)) continue;
            if (name.StartsWith(ZonePrefix, StringComparison.Ordinal))
                FileValue.AddAll(Zone, folder, files, page, ("zone", name[ZonePrefix.Length..]), ("type", type));
            else if (name.StartsWith(DevicePrefix, StringComparison.Ordinal))
                FileValue.AddAll(Device, folder, files, page, ("name", name[DevicePrefix.Length..]), ("type", type));
        }

        return true;
    }
}

using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the system time, the time zone offset and the clock sources.</summary>
internal sealed class TimeCollector(HostPaths host, TimeProvider time) : ICollector
{
    private static readonly Family Now = Family.Gauge(
        "node_time_seconds", "System time in seconds since epoch (1970).");

    private static readonly Family Offset = Family.Gauge(
        "node_time_zone_offset_seconds", "System time zone offset in seconds.");

    private static readonly Family Available = Family.Gauge(
        "node_time_clocksource_available_info",
        "Available clocksources read from '/sys/devices/system/clocksource'.");

    private static readonly Family Current = Family.Gauge(
        "node_time_clocksource_current_info", "Current clocksource read from '/sys/devices/system/clocksource'.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var now = time.GetUtcNow();
        var zone = time.LocalTimeZone;
        page.Add(Now, (now - DateTimeOffset.UnixEpoch).TotalSeconds);
        page.Add(Offset, zone.GetUtcOffset(now).TotalSeconds,
            ("time_zone", zone.IsDaylightSavingTime(now) ? zone.DaylightName : zone.StandardName));
        for (var i = 0; ; i++)
        {
            var folder = $"{host.Sys}/devices/system/clocksource/clocksource{i}";
            var device = i.ToString(CultureInfo.InvariantCulture);
            if (!files.TryReadText($"{folder}/current_clocksource", out var current)) return true;
            page.Add(Current, 1, ("device", device), ("clocksource", current));
            if (!files.TryReadLines($"{folder}/available_clocksource", out var lines)) continue;
            lines.TryTakeLine(out var names);
            for (var name = names.Take(); !name.IsEmpty; name = names.Take())
                page.Add(Available, 1, ("device", device), ("clocksource", files.ToText(name)));
        }
    }
}

using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the settings and state of watchdog devices from <c>/sys/class/watchdog</c>.</summary>
internal sealed class WatchdogCollector(HostPaths host) : ICollector
{
    private static readonly FileValue[] Values =
    [
        Create("bootstatus", "bootstatus"), Create("fw_version", "fw_version"), Create("nowayout", "nowayout"),
        Create("timeleft", "timeleft_seconds"), Create("timeout", "timeout_seconds"),
        Create("pretimeout", "pretimeout_seconds"), Create("access_cs0", "access_cs0"),
    ];

    private static readonly Family Info = Family.Gauge(
        "node_watchdog_info", "Info of /sys/class/watchdog/<watchdog>");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var watchdogs = HostFiles.List($"{host.Sys}/class/watchdog");
        foreach (var name in watchdogs)
        {
            var folder = $"{host.Sys}/class/watchdog/{name}";
            FileValue.AddAll(Values, folder, files, page, ("name", name));
            page.Add(Info, 1,
                ("name", name), ("options", Read("options")), ("identity", Read("identity")), ("state", Read("state")),
                ("status", Read("status")), ("pretimeout_governor", Read("pretimeout_governor")));

            string Read(string file) => files.TryReadText($"{folder}/{file}", out var text) ? text : "";
        }

        return watchdogs.Count > 0;
    }

    private static FileValue Create(string file, string name) =>
        new(file, Family.Gauge($"node_watchdog_{name}", $"Value of /sys/class/watchdog/<watchdog>/{file}"));
}

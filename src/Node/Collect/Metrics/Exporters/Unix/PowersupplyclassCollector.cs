using System.Runtime.InteropServices;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the state of batteries and power supplies from <c>/sys/class/power_supply</c>.</summary>
internal sealed class PowersupplyclassCollector(HostPaths host, PowersupplyOptions options) : ICollector
{
    private const double Micro = 1e-6;
    private const double Tenth = 0.1;

    // The numeric files, each with its metric name and the factor for its unit.
    private static readonly FileValue[] Values =
    [
        .. new[]
        {
            ("authentic", "authentic"), ("calibrate", "calibrate"), ("capacity", "capacity"),
            ("capacity_alert_max", "capacity_alert_max"), ("capacity_alert_min", "capacity_alert_min"),
            ("cycle_count", "cyclecount"), ("online", "online"), ("present", "present"),
            ("time_to_empty_now", "time_to_empty_seconds"), ("time_to_full_now", "time_to_full_seconds"),
        }.Select(value => Create(value.Item1, value.Item2, 1)),
        .. new[]
        {
            ("current_now", "current_ampere"), ("energy_now", "energy_watthour"), ("voltage_now", "voltage_volt"),
            ("charge_now", "charge_ampere"), ("power_now", "power_watt"),
        }.Select(value => Create(value.Item1, value.Item2, Micro)),
        .. new[]
        {
            "current_boot", "current_max", "energy_empty", "energy_empty_design", "energy_full", "energy_full_design",
            "voltage_boot", "voltage_max", "voltage_max_design", "voltage_min", "voltage_min_design", "voltage_ocv",
            "charge_control_limit", "charge_control_limit_max", "charge_counter", "charge_empty",
            "charge_empty_design", "charge_full", "charge_full_design", "charge_term_current",
            "constant_charge_current", "constant_charge_current_max", "constant_charge_voltage",
            "constant_charge_voltage_max", "precharge_current", "input_current_limit",
        }.Select(file => Create(file, file, Micro)),
        .. new[]
        {
            "temp", "temp_alert_max", "temp_alert_min", "temp_ambient", "temp_ambient_max", "temp_ambient_min",
            "temp_max", "temp_min",
        }.Select(file => Create(file, $"{file}_celsius", Tenth)),
    ];

    private static readonly string[] Texts =
    [
        "capacity_level", "charge_type", "health", "manufacturer", "model_name", "serial_number", "status",
        "technology", "type", "usb_type", "scope",
    ];

    private static readonly Family Info = Family.Gauge(
        "node_power_supply_info", "info of /sys/class/power_supply/<power_supply>.");

    private readonly NameFilter _filter = new("", options.IgnoredSupplies);
    private readonly List<(string Name, string Value)> _labels = [];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var isThere = Directory.Exists($"{host.Sys}/class/power_supply");
        foreach (var supply in HostFiles.List($"{host.Sys}/class/power_supply"))
        {
            if (!_filter.Takes(supply)) continue;
            var folder = $"{host.Sys}/class/power_supply/{supply}";
            FileValue.AddAll(Values, folder, files, page, ("power_supply", supply));
            _labels.Clear();
            _labels.Add(("power_supply", supply));
            foreach (var file in Texts)
                if (files.TryReadText($"{folder}/{file}", out var text)) _labels.Add((file, text));
            page.Add(Info, 1, CollectionsMarshal.AsSpan(_labels));
        }

        return isThere;
    }

    private static FileValue Create(string file, string name, double scale) => new(
        file,
        Family.Gauge($"node_power_supply_{name}", $"{name} value of /sys/class/power_supply/<power_supply>."), scale);
}

using System.Globalization;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>The meaning of a sensor file, derived from its name: <c>temp1_max</c> is the property max of the sensor
/// temp1.</summary>
/// <param name="Sensor">The sensor's name, such as <c>temp1</c>.</param>
/// <param name="Family">The metric that the file's number is exported as.</param>
/// <param name="Scale">The factor that converts the number to the metric's unit.</param>
/// <param name="IsLabel">Whether the file holds the sensor's human-readable label instead of a number.</param>
internal sealed record SensorValue(string Sensor, Family Family, double Scale, bool IsLabel)
{
    private const double Milli = 0.001;
    private const double Micro = 0.000001;

    private static readonly string[] Types =
    [
        "vrm", "beep_enable", "update_interval", "in", "cpu", "fan", "pwm", "temp", "curr", "power", "energy",
        "humidity", "intrusion", "freq",
    ];

    /// <summary>Whether this is a frequency sensor. Such a sensor is exported under its label, such as <c>sclk</c>, and
    /// skipped if it has none.</summary>
    public bool IsClock => Sensor.StartsWith("freq", StringComparison.Ordinal);

    /// <returns>Null if the file does not belong to a sensor.</returns>
    public static SensorValue? Parse(string file)
    {
        var digits = file.AsSpan().IndexOfAnyInRange('0', '9');
        var type = digits < 0 ? file : file[..digits];
        if (digits == 0 || !Types.Contains(type)) return null;
        var rest = digits < 0 ? "" : file[digits..];
        var end = rest.AsSpan().IndexOfAnyExceptInRange('0', '9');
        var number = end < 0 ? rest : rest[..end];
        if (end >= 0 && rest[end] != '_') return null;
        var property = end < 0 ? "" : rest[(end + 1)..];
        var sensor = type + (int.TryParse(number, CultureInfo.InvariantCulture, out var index) ? index : 0);
        var (family, scale) = Describe(type, property);
        return new SensorValue(sensor, family, scale, property == "label");
    }

    private static (Family Family, double Scale) Describe(string type, string property)
    {
        var name = $"node_hwmon_{type}";
        if (property is not ("" or "input")) name += $"_{property}";
        return (type, property) switch
        {
            ("beep_enable", _) => (Family.Gauge("node_hwmon_beep_enabled", "Hardware beep enabled"), 1),
            ("vrm", _) => (Family.Gauge("node_hwmon_voltage_regulator_version", "Hardware voltage regulator"), 1),
            ("update_interval", _) =>
                (Family.Gauge("node_hwmon_update_interval_seconds", "Hardware monitor update interval"), Milli),
            (_, "fault" or "alarm") => (Family.Gauge(name, $"Hardware sensor {property} status ({type})"), 1),
            (_, "beep") =>
                (Family.Gauge($"{name}_enabled", "Hardware monitor sensor has beeping enabled"), 1),
            ("in" or "cpu", _) =>
                (Family.Gauge($"{name}_volts", $"Hardware monitor for voltage ({property})"), Milli),
            ("temp", not "type") =>
                (Family.Gauge($"{name}_celsius", $"Hardware monitor for temperature ({property})"), Milli),
            ("curr", _) => (Family.Gauge($"{name}_amps", $"Hardware monitor for current ({property})"), Milli),
            ("energy", _) =>
                (Family.Counter($"{name}_joule_total", $"Hardware monitor for joules used so far ({property})"), Micro),
            ("power", "accuracy") =>
                (Family.Gauge(name, "Hardware monitor power meter accuracy, as a ratio"), Micro),
            ("power", "average_interval" or "average_interval_min" or "average_interval_max") =>
                (Family.Gauge(
                    $"{name}_seconds", $"Hardware monitor power usage update interval ({property})"), Milli),
            ("power", _) =>
                (Family.Gauge($"{name}_watt", $"Hardware monitor for power usage in watts ({property})"), Micro),
            ("humidity", _) =>
                (Family.Gauge(name, "Hardware monitor for humidity, as a ratio (multiply with 100.0 to get the "
                    + $"humidity as a percentage) ({property})"), Micro),
            ("fan", "input" or "min" or "max" or "target") =>
                (Family.Gauge($"{name}_rpm", $"Hardware monitor for fan revolutions per minute ({property})"), 1),
            ("freq", "input") =>
                (Family.Gauge("node_hwmon_freq_freq_mhz", "Hardware monitor for GPU frequency in MHz"), Micro),
            _ => (Family.Gauge(name, $"Hardware monitor {type} element {property}"), 1),
        };
    }
}

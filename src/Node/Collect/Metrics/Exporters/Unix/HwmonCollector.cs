using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>What the host's sensors measure, from <c>/sys/class/hwmon</c>.</summary>
internal sealed class HwmonCollector(HostPaths host, HwmonOptions options) : ICollector
{
    private static readonly Family ChipNames = Family.Gauge(
        "node_hwmon_chip_names", "Annotation metric for human-readable chip names");

    private static readonly Family SensorLabel = Family.Gauge(
        "node_hwmon_sensor_label", "Label for given chip and sensor");

    private readonly NameFilter _filter = new(options.ChipInclude, options.ChipExclude);
    private readonly Dictionary<string, SensorValue?> _values = new(StringComparer.Ordinal);
    private readonly HashSet<string> _shown = new(StringComparer.Ordinal);

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var monitors = HostFiles.List($"{host.Sys}/class/hwmon");
        foreach (var monitor in monitors)
        {
            var folder = $"{host.Sys}/class/hwmon/{monitor}";
            files.TryReadText($"{folder}/name", out var name);
            var chip = ChipOf(folder, monitor, name ?? "");
            if (!_filter.Takes(chip)) continue;
            if (Clean(name ?? "") is { Length: > 0 } readable)
                page.Add(ChipNames, 1, ("chip", chip), ("chip_name", readable));
            _shown.Clear();
            AddSensors(folder, chip, files, page);
            // Older drivers keep the sensor files in the device's folder.
            if (Directory.Exists($"{folder}/device")) AddSensors($"{folder}/device", chip, files, page);
        }

        return monitors.Count > 0;
    }

    private void AddSensors(string folder, string chip, HostFiles files, FamilyPage page)
    {
        foreach (var file in HostFiles.List(folder))
        {
            if (!_values.TryGetValue(file, out var value)) _values[file] = value = SensorValue.Parse(file);
            // Skip files that are not sensors, and duplicates: some drivers have a file in both the hwmon and the
            // device folder.
            if (value is null || !_shown.Add(file)) continue;
            if (value.IsLabel)
            {
                if (files.TryReadText($"{folder}/{file}", out var label))
                    page.Add(SensorLabel, 1, ("chip", chip), ("sensor", value.Sensor), ("label", label));
            }
            else if (files.TryReadNumber($"{folder}/{file}", out var number))
            {
                var sensor = value.Sensor;
                if (value.IsClock)
                    sensor = files.TryReadText($"{folder}/{sensor}_label", out var name) ? Clean(name) : "";
                if (sensor.Length > 0)
                    page.Add(value.Family, number * value.Scale, ("chip", chip), ("sensor", sensor));
            }
        }
    }

    /// <summary>Names a chip by its device's bus address, because the hwmon number depends on the order in which
    /// drivers load.</summary>
    private static string ChipOf(string folder, string monitor, string name)
    {
        var link = new DirectoryInfo($"{folder}/device");
        if (link.Exists && link.ResolveLinkTarget(returnFinalTarget: true) is { } device)
        {
            var bus = Clean(Path.GetFileName(Path.GetDirectoryName(device.FullName)) ?? "");
            var address = Clean(device.Name);
            if (address.Length > 0) return bus.Length > 0 ? $"{bus}_{address}" : address;
        }

        return Clean(name) is { Length: > 0 } cleaned ? cleaned : Clean(monitor);
    }

    /// <summary>Converts a name to lowercase, and replaces everything but letters, digits and <c>:</c> with
    /// <c>_</c>.</summary>
    private static string Clean(string name) => string.Create(name.Length, name, static (cleaned, from) =>
    {
        for (var i = 0; i < cleaned.Length; i++)
        {
            var small = char.ToLowerInvariant(from[i]);
            cleaned[i] = char.IsAsciiLetterLower(small) || char.IsAsciiDigit(small) || small == ':' ? small : '_';
        }
    }).Trim('_');
}

using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the distribution's name and version from <c>os-release</c>.</summary>
internal sealed class OsCollector(HostPaths host) : ICollector
{
    private static readonly Family Info = Family.Gauge(
        "node_os_info",
        "A metric with a constant '1' value labeled by build_id, id, id_like, image_id, image_version, name, "
        + "pretty_name, variant, variant_id, version, version_codename, version_id.");

    private static readonly Family Version = Family.Gauge(
        "node_os_version", "Metric containing the major.minor part of the OS version.");

    private static readonly Family SupportEnd = Family.Gauge(
        "node_os_support_end_timestamp_seconds", "Metric containing the end-of-life date timestamp of the OS.");

    private readonly (string Name, string Value)[] _labels =
    [
        ("build_id", ""), ("id", ""), ("id_like", ""), ("image_id", ""), ("image_version", ""), ("name", ""),
        ("pretty_name", ""), ("variant", ""), ("variant_id", ""), ("version", ""), ("version_codename", ""),
        ("version_id", ""),
    ];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryRead($"{host.Root}/etc/os-release", out var text)
            && !files.TryRead($"{host.Root}/usr/lib/os-release", out text)) return false;
        foreach (ref var label in _labels.AsSpan()) label.Value = "";
        var supportEnd = "";
        var lines = new TextFields(text);
        while (lines.TryTakeLine(out var line))
        {
            var name = files.ToText(line.TakeUntil((byte)'='));
            var value = files.ToText(Unquoted(line.Rest));
            if (name == "SUPPORT_END") supportEnd = value;
            foreach (ref var label in _labels.AsSpan())
                if (label.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) label.Value = value;
        }

        page.Add(Info, 1, _labels);
        if (MajorAndMinor(_labels[11].Value) is { } version)
            page.Add(Version, version, _labels[1], _labels[2], _labels[5]);
        if (DateTimeOffset.TryParseExact(
            supportEnd, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var end))
            page.Add(SupportEnd, end.ToUnixTimeSeconds());

        return true;
    }

    private static ReadOnlySpan<byte> Unquoted(ReadOnlySpan<byte> value)
    {
        value = value.Trim(" \t\r"u8);
        var isQuoted = value.Length >= 2 && value[0] == value[^1] && value[0] is (byte)'"' or (byte)'\'';
        return isQuoted ? value[1..^1] : value;
    }

    /// <returns>For example 24.04 for <c>24.04.1</c>. Null if the version does not start with a number.</returns>
    private static double? MajorAndMinor(string version)
    {
        var end = version.AsSpan().IndexOfAnyExceptInRange('0', '9');
        if (end > 0 && version[end] == '.')
        {
            var rest = version.AsSpan(end + 1).IndexOfAnyExceptInRange('0', '9');
            end = rest < 0 ? -1 : end + 1 + rest;
        }

        var number = end < 0 ? version : version[..end];
        return double.TryParse(number, CultureInfo.InvariantCulture, out var parsed) ? parsed : null;
    }
}

using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects CPU details from <c>/proc/cpuinfo</c>. An optional part of the <c>cpu</c> collector.</summary>
internal sealed class CpuInfo
{
    private const int Flags = 10;
    private const int Bugs = 11;

    // The label names, in the order of the indexes that PlaceOf returns.
    private static readonly string[] Labels =
        ["package", "core", "cpu", "vendor", "family", "model", "model_name", "microcode", "stepping", "cachesize"];

    private static readonly Family Info = Family.Gauge("node_cpu_info", "CPU information from /proc/cpuinfo.");

    private static readonly Family FlagInfo = Family.Gauge(
        "node_cpu_flag_info",
        "The `flags` field of CPU information from /proc/cpuinfo taken from the first core.");

    private static readonly Family BugInfo = Family.Gauge(
        "node_cpu_bug_info", "The `bugs` field of CPU information from /proc/cpuinfo taken from the first core.");

    private readonly HostPaths _host;
    private readonly NameFilter? _flags;
    private readonly NameFilter? _bugs;
    private readonly (string Name, string Value)[] _values = [.. Labels.Select(label => (label, ""))];

    private CpuInfo(HostPaths host, CpuOptions options)
    {
        _host = host;
        if (options.FlagsInclude.Length > 0) _flags = new NameFilter(options.FlagsInclude, "");
        if (options.BugsInclude.Length > 0) _bugs = new NameFilter(options.BugsInclude, "");
    }

    /// <returns>Null if the options enable none of these metrics.</returns>
    public static CpuInfo? Of(HostPaths host, CpuOptions options) =>
        options.Info || options.FlagsInclude.Length > 0 || options.BugsInclude.Length > 0
            ? new CpuInfo(host, options) : null;

    public void Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{_host.Proc}/cpuinfo", out var lines)) return;
        var (isFirst, hasFields) = (true, false);
        while (lines.TryTakeLine(out var line))
        {
            var isEnd = line.Rest.IsEmpty;
            if (!isEnd) hasFields |= Take(ref line, isFirst, files, page);
            // In /proc/cpuinfo, each CPU's section ends with an empty line or the end of the file.
            if (!hasFields || !(isEnd || lines.Rest.IsEmpty)) continue;
            page.Add(Info, 1, _values);
            foreach (ref var value in _values.AsSpan()) value.Value = "";
            (isFirst, hasFields) = (false, false);
        }
    }

    private bool Take(ref TextFields line, bool isFirst, HostFiles files, FamilyPage page)
    {
        var name = line.TakeUntil((byte)':').Trim(" \t"u8);
        var place = PlaceOf(name);
        if (place < 0) return false;
        if (place < Labels.Length) _values[place].Value = files.ToText(line.Rest.Trim(" \t"u8));
        else if (isFirst && place == Flags) AddWords(ref line, _flags, FlagInfo, "flag", files, page);
        else if (isFirst && place == Bugs) AddWords(ref line, _bugs, BugInfo, "bug", files, page);
        return place < Labels.Length;
    }

    private static int PlaceOf(ReadOnlySpan<byte> field) =>
        field.SequenceEqual("physical id"u8) ? 0
        : field.SequenceEqual("core id"u8) ? 1
        : field.SequenceEqual("processor"u8) ? 2
        : field.SequenceEqual("vendor_id"u8) ? 3
        : field.SequenceEqual("cpu family"u8) ? 4
        : field.SequenceEqual("model"u8) ? 5
        : field.SequenceEqual("model name"u8) ? 6
        : field.SequenceEqual("microcode"u8) ? 7
        : field.SequenceEqual("stepping"u8) ? 8
        : field.SequenceEqual("cache size"u8) ? 9
        : field.SequenceEqual("flags"u8) ? Flags
        : field.SequenceEqual("bugs"u8) ? Bugs : -1;

    private static void AddWords(
        ref TextFields line, NameFilter? filter, Family family, string label, HostFiles files, FamilyPage page)
    {
        if (filter is null) return;
        for (var word = line.Take(); !word.IsEmpty; word = line.Take())
            if (filter.Takes(word)) page.Add(family, 1, (label, files.ToText(word)));
    }
}

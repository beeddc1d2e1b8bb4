using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects interrupt counts by CPU and source, from <c>/proc/interrupts</c>.</summary>
internal sealed class InterruptsCollector(HostPaths host) : ICollector
{
    private static readonly Family Interrupts = Family.Counter("node_interrupts_total", "Interrupt details.");

    private double[] _counts = [];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/interrupts", out var lines)) return false;
        lines.TryTakeLine(out var names);
        var cpus = 0;
        while (!names.Take().IsEmpty) cpus++;
        if (_counts.Length != cpus) _counts = new double[cpus];
        while (lines.TryTakeLine(out var line))
        {
            var type = files.ToText(line.TakeUntil((byte)':').Trim((byte)' '));
            var count = 0;
            while (count < cpus && line.TryTakeNumber(out var value)) _counts[count++] = value;
            // Skip ERR and MIS, which have a single total instead of a count per CPU.
            if (count < cpus || line.Rest.Trim((byte)' ').IsEmpty) continue;
            var hasDevices = type.Length > 0 && char.IsAsciiDigit(type[0]);
            var info = files.ToText(hasDevices ? line.Take() : line.Rest.Trim((byte)' '));
            var devices = hasDevices ? JoinWords(ref line, files) : "";
            for (var cpu = 0; cpu < cpus; cpu++)
            {
                page.Add(Interrupts, _counts[cpu], ("cpu", cpu.ToString(CultureInfo.InvariantCulture)),
                    ("type", type), ("info", info), ("devices", devices));
            }
        }

        return true;
    }

    /// <summary>Joins the remaining words with single spaces, which removes the kernel's column padding.</summary>
    private static string JoinWords(ref TextFields line, HostFiles files)
    {
        Span<byte> joined = stackalloc byte[256];
        var length = 0;
        for (var word = line.Take(); !word.IsEmpty && length + word.Length < joined.Length; word = line.Take())
        {
            if (length > 0) joined[length++] = (byte)' ';
            word.CopyTo(joined[length..]);
            length += word.Length;
        }

        return files.ToText(joined[..length]);
    }
}

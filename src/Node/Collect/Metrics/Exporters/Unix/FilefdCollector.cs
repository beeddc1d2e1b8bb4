using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>How many files are open, from <c>/proc/sys/fs/file-nr</c>.</summary>
internal sealed class FilefdCollector(HostPaths host) : ICollector
{
    private static readonly Family Allocated = Family.Gauge(
        "node_filefd_allocated", "File descriptor statistics: allocated.");

    private static readonly Family Maximum = Family.Gauge(
        "node_filefd_maximum", "File descriptor statistics: maximum.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/sys/fs/file-nr", out var lines)) return false;
        if (!lines.TryTakeLine(out var line)) return false;
        page.Add(Allocated, line.TakeNumber());
        line.Skip(1); // free handles, always 0 since Linux 2.6
        page.Add(Maximum, line.TakeNumber());
        return true;
    }
}

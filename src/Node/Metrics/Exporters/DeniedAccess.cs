using Weir.Node.Platform.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Metrics.Exporters;

/// <summary>Creates the faults whose remedy depends on how Weir is run.</summary>
internal static class DeniedAccess
{
    private static readonly bool IsInContainer = (File.Exists("/.dockerenv") || File.Exists("/run/.containerenv"))
        && !Directory.Exists("/run/systemd/system");

    public static Fault ToProcesses(string group = "") =>
        OwnPod.Fit(ExporterFaults.ProcessesDenied.Create(group)).With("in_container", IsInContainer);

    public static Fault ToFiles(string collector) =>
        OwnPod.Fit(ExporterFaults.CollectorDenied.Create(collector)).With("in_container", IsInContainer);
}

using Weir.Node.Platform.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Metrics.Exporters;

/// <summary>Creates the faults whose remedy depends on how Weir is run.</summary>
internal static class DeniedAccess
{
    public static Fault ToProcesses(string group = "") =>
        OwnPod.Fit(ExporterFaults.ProcessesDenied.Create(group)).With("in_container", ContainerMarks.ArePresent);

    public static Fault ToFiles(string collector) =>
        OwnPod.Fit(ExporterFaults.CollectorDenied.Create(collector)).With("in_container", ContainerMarks.ArePresent);
}

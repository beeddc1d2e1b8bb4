using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Metrics.Exporters;

/// <summary>Creates the faults for processes and files that an exporter is not permitted to read. Their remedy depends
/// on how Weir is installed.</summary>
internal static class DeniedAccess
{
    public static Fault ToProcesses(string group = "") =>
        OwnInstallation.Fit(ExporterFaults.ProcessesDenied.Create(group));

    public static Fault ToFiles(string collector) =>
        OwnInstallation.Fit(ExporterFaults.CollectorDenied.Create(collector));
}

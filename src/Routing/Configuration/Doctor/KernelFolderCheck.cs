using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds exporters whose <c>procfs_path</c> does not exist on this host.</summary>
/// <remarks>A container's configuration is often checked outside the container. So <c>/rootfs/proc</c> is not reported
/// if <c>/rootfs</c> does not exist either.</remarks>
internal sealed class KernelFolderCheck(IHostInspection host) : IConfigurationCheck
{
    private const string Argument = "procfs_path";

    private static readonly string[] Components = ["prometheus.exporter.unix", "prometheus.exporter.process"];

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var exporter in configuration.Components.Where(one => Components.Contains(one.Name)))
        {
            var path = exporter.Body.Text(Argument);
            if (!exporter.Body.Gives(Argument) || path.Length == 0 || host.CountFiles($"{path}/stat") != 0) continue;
            if (path.IndexOf('/', 1) is > 0 and var end && !host.HasFolder(path[..end])) continue;
            findings.Add("kernel-folder", exporter.Body.PlaceOf(Argument),
                $"there is no {path} on this host: the exporter has nothing to read",
                "mount the host's /proc there, or validate the file in the container that it is for");
        }
    }
}

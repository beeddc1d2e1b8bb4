using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Platform.Linux;

/// <summary>Chooses the advice for a process in a Kubernetes pod, where Docker's flags and systemd's drop-ins are of no
/// use.</summary>
internal static class OwnPod
{
    public static bool Exists => OwnInstallation.Current.Kind == InstallationKind.Pod;

    /// <summary>The setting that keeps a searchable copy. A writer in a pod may also have hosts outside.</summary>
    public static string StoreCopySetting =>
        Exists ? "the Helm value store.copy=3d (or --store.copy 3d)" : "--store.copy 3d";
}

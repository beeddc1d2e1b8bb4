using Weir.Routing.Foundation.Faults;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Chooses the advice for a process in a Kubernetes pod, where Docker's flags and systemd's drop-ins are of no
/// use.</summary>
internal static class OwnPod
{
    public static bool Exists => OwnInstallation.Current.Kind == InstallationKind.Pod;

    /// <summary>Names, for messages, the setting that keeps a searchable copy of lines. In a pod it names both the Helm
    /// value and the flag, because a writer may have hosts outside Kubernetes.</summary>
    public static string StoreCopySetting =>
        Exists ? "the Helm value store.copy=3d (or --store.copy 3d)" : "--store.copy 3d";
}

using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Platform.Linux;

/// <summary>Chooses the advice for a process in a Kubernetes pod, where Docker's flags and systemd's drop-ins are of no
/// use.</summary>
internal static class OwnPod
{
    /// <summary>The kubelet sets this variable even for a pod without a token or service links.</summary>
    public static bool Exists { get; } =
        !string.IsNullOrEmpty(Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST"));

    /// <summary>The setting that keeps a searchable copy. A writer in a pod may also have hosts outside.</summary>
    public static string StoreCopySetting =>
        Exists ? "the Helm value store.copy=3d (or --store.copy 3d)" : "--store.copy 3d";

    /// <summary>Selects the remedy for pods. The choice is a fact, so it holds on the node that shows it.</summary>
    public static Fault Fit(Fault fault) => fault.With(Fault.InPod, Exists && fault.Kind.PodRemedy is not null);
}

using Weir.Node.Application.Settings;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Application.Hosting;

/// <summary>Makes a stopping node retry its failing endpoints, if its storage will not outlast it.</summary>
/// <remarks>The time is shared by all destinations, and ends before the platform's default grace period does, so that
/// the node is not killed before it has logged what it leaves behind.</remarks>
internal static class LastDrain
{
    // Kubernetes kills a pod after 30 s, and Docker a container after 10 s.
    private static readonly TimeSpan InPod = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan InContainer = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    /// <returns>Zero if the storage is not known to be temporary.</returns>
    public static TimeSpan FindDuration(NodeSettings settings)
    {
        var kind = OwnInstallation.Current.Kind;
        // Outside Weir's images, a container is often a workplace that lives as long as a host.
        if (kind == InstallationKind.Container && ImageVolume.Find() is null) kind = InstallationKind.Manual;
        var storage = FolderMount.Find(settings.StoragePath, MountTable.ReadLines());
        return ChooseDuration(kind, storage, settings.StorageWarning);
    }

    /// <inheritdoc cref="FindDuration"/>
    public static TimeSpan ChooseDuration(InstallationKind kind, FolderMount storage, Fault? warning) => kind switch
    {
        InstallationKind.Pod => storage.EndsWithPod ? InPod : TimeSpan.Zero,
        InstallationKind.Container => storage.EndsWithContainer ? InContainer : TimeSpan.Zero,
        _ => warning?.Kind == NodeFaults.TemporaryStorage ? InPod : TimeSpan.Zero,
    };

    /// <summary>Call it before the components stop.</summary>
    /// <returns>The timer of the retries, to be disposed when the node has stopped. Null if there is no
    /// drain.</returns>
    public static ITimer? Start(NodeDelivery delivery, NodeEvents events, TimeSpan duration, TimeProvider time)
    {
        if (duration == TimeSpan.Zero) return null;
        // A drained node and an ephemeral host wait for the whole drain_timeout: their operator sets the grace period.
        var isLimited = !delivery.IsLastChance;
        var startedAt = time.GetTimestamp();
        delivery.IsLastChance = true;
        events.IsLeaving = true;
        return time.CreateTimer(_ => Retry(), null, TimeSpan.Zero, RetryInterval);

        void Retry()
        {
            if (isLimited && time.GetElapsedTime(startedAt) >= duration) delivery.IsLastChance = false;
            // After a long outage, the next attempt would be minutes away.
            foreach (var lane in delivery.Lanes.Where(lane => lane.State == LaneState.Retrying))
                delivery.Pauses.Retry(LanePauses.IdOf(lane.Lane));
        }
    }
}

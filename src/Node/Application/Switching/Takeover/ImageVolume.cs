using Weir.Node.Deliver.Spool;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>The volume that Weir's container images declare. Compose files for Promtail and Alloy have no volume for a
/// backlog, so the spool is in this volume for as long as its usual folder would be deleted with the
/// container.</summary>
/// <param name="folder">The mount point of the volume.</param>
/// <param name="mounts">The lines of <c>/proc/self/mountinfo</c>.</param>
internal sealed class ImageVolume(string folder, IReadOnlyList<string> mounts)
{
    public Func<string, bool> IsWritable { get; init; } = StorageFolder.IsWritable;

    public Func<string, string, StorageMove> CreateMove { get; init; } = (source, target) => new(source, target);

    /// <returns>Null outside Weir's images, and in a pod, where an image's volume ends with the container.</returns>
    public static ImageVolume? Find()
    {
        if (OwnInstallation.Current.Kind != InstallationKind.Container) return null;
        var mounts = MountTable.ReadLines();
        var mount = FolderMount.Find(StorageFolder.OfService, mounts);
        return mount.Point == StorageFolder.OfService && !mount.EndsWithContainer ? new(mount.Point, mounts) : null;
    }

    /// <summary>Chooses the storage, and moves it out of this volume if its usual folder has become durable.</summary>
    /// <param name="usual">The storage that would be chosen without this volume.</param>
    /// <param name="positions">The absolute path at which the replaced program keeps its positions.</param>
    /// <exception cref="IOException">An interrupted move cannot be finished.</exception>
    public StorageChoice Choose(StorageChoice usual, string positions, IProcessLog log)
    {
        var inVolume = Path.Combine(folder, PromtailStorage.GetFolderName(positions));
        var mount = FolderMount.Find(usual.Path, mounts);
        var isDurable = !mount.EndsWithContainer;
        // Warn about a storage folder in the volume that is not writable, because another user may have left a backlog
        // in it.
        if (Directory.Exists(inVolume) && !IsWritable(inVolume))
            return isDurable ? usual : new(usual.Path, DescribeDenial(inVolume, usual));
        // Another anonymous volume is no safer than this one, which may even have a name.
        var isSafer = isDurable && !mount.IsAnonymousVolume && mount.Point != folder;
        if (isSafer) return MoveOut(inVolume, usual, log);
        if (PromtailStorage.HasSpool(usual.Path)) return usual;
        if (PromtailStorage.HasSpool(inVolume)) return new(inVolume);
        if (isDurable || StorageFolder.HasJoined(usual.Path)) return usual;
        if (IsWritable(folder)) return new(inVolume);
        return usual.Warning is null ? new(usual.Path, DescribeDenial(folder, usual), IsScratch: true) : usual;
    }

    private StorageChoice MoveOut(string inVolume, StorageChoice usual, IProcessLog log)
    {
        var move = CreateMove(inVolume, usual.Path);
        try
        {
            move.Resume();
            if (!PromtailStorage.HasSpool(inVolume)) return usual;
            if (PromtailStorage.HasSpool(usual.Path) && !MayReplace(usual.Path, inVolume))
                return HasData(inVolume) ? new(usual.Path, DescribeLeftBacklog(inVolume, usual)) : usual;
            if (StorageFolder.HasJoined(usual.Path) && StorageFolder.HasJoined(inVolume))
                throw new IOException($"{Path.Combine(usual.Path, Membership.FolderName)} has another membership");

            log.Write(LogSeverity.Info, "node", "moving the storage to the volume that was added for it",
                new("from", inVolume), new("to", usual.Path));
            move.Run();
            return usual;
        }
        // Once the source is retired, the only storage is at the target, and the start has to fail.
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException
            && PromtailStorage.HasSpool(inVolume))
        {
            TryUndo(move);
            var warning = NodeFaults.VolumeUnused.Create(usual.Path).With("storage", inVolume);
            return new(inVolume, warning.With("error", failed.Message));
        }
    }

    private static void TryUndo(StorageMove move)
    {
        try
        {
            move.Resume();
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            // The next start removes the partial copy.
        }
    }

    /// <summary>Whether a storage is outdated and has nothing of value, as after a time without its volume. Keeping its
    /// older positions would send lines again.</summary>
    private static bool MayReplace(string storage, string other) => FindLastUse(storage) < FindLastUse(other)
        && !StorageFolder.HasJoined(storage) && !File.Exists(Path.Combine(storage, "store.db")) && !HasData(storage);

    // Each start creates a segment.
    private static DateTime FindLastUse(string storage) =>
        Directory.GetLastWriteTimeUtc(Path.Combine(storage, "spool", "segments"));

    /// <exception cref="IOException">Another process uses the spool.</exception>
    private static bool HasData(string storage)
    {
        try
        {
            using var spool = StoppedSpool.Open(Path.Combine(storage, "spool"));
            return spool.Waiting + spool.DeadLetters > 0;
        }
        catch (DatabaseException)
        {
            return true; // a damaged index is rebuilt from the segments, which may have a backlog
        }
    }

    private static Fault DescribeLeftBacklog(string left, StorageChoice used) =>
        NodeFaults.BacklogLeft.Create(left).With("storage", used.Path);

    private static Fault DescribeDenial(string denied, StorageChoice used) =>
        NodeFaults.VolumeDenied.Create(denied).With("storage", used.Path);
}

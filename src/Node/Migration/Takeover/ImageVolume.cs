using Weir.Node.Cluster.Enrolment;
using Weir.Node.Platform.Linux;
using Weir.Node.Spool;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Migration.Takeover;

/// <summary>The volume that Weir's container images declare. Compose files for Promtail and Alloy have no volume for a
/// backlog, so a new spool goes into this volume if its usual folder would be deleted with the container.</summary>
/// <param name="folder">The mount point of the volume.</param>
/// <param name="mounts">The lines of <c>/proc/self/mountinfo</c>.</param>
internal sealed class ImageVolume(string folder, IReadOnlyList<string> mounts)
{
    public Func<string, bool> IsWritable { get; init; } = StorageFolder.IsWritable;

    /// <returns>Null outside Weir's images, and in a pod, where an image's volume ends with the container.</returns>
    public static ImageVolume? Find()
    {
        if (OwnInstallation.Current.Kind != InstallationKind.Container) return null;
        var volume = new ImageVolume(StorageFolder.OfService, MountTable.ReadLines());
        return volume.FindMount(StorageFolder.OfService) is (StorageFolder.OfService, not "tmpfs") ? volume : null;
    }

    /// <param name="usual">The storage that would be chosen without this volume.</param>
    /// <param name="positions">The absolute path at which the replaced program keeps its positions.</param>
    public StorageChoice Choose(StorageChoice usual, string positions)
    {
        var inVolume = Path.Combine(folder, PromtailStorage.GetFolderName(positions));
        var isDurable = OutlivesContainer(usual.Path);
        // Warn about a storage folder in the volume that is not writable, because another user may have left a backlog
        // in it.
        if (Directory.Exists(inVolume) && !IsWritable(inVolume))
            return isDurable ? usual : new(usual.Path, DescribeDenial(inVolume, usual));
        if (PromtailStorage.HasSpool(usual.Path)) return usual;
        if (PromtailStorage.HasSpool(inVolume)) return new(inVolume);
        var hasJoined = Directory.Exists(Path.Combine(usual.Path, Membership.FolderName));
        if (isDurable || hasJoined) return usual;
        if (IsWritable(folder)) return new(inVolume);
        return usual.Warning is null ? new(usual.Path, DescribeDenial(folder, usual), IsScratch: true) : usual;
    }

    private static Fault DescribeDenial(string denied, StorageChoice used) =>
        NodeFaults.VolumeDenied.Create(denied).With("storage", used.Path);

    private bool OutlivesContainer(string path) => FindMount(path) is (not "/", not "tmpfs");

    /// <summary>Finds the mount that has a path, or would have it once it is created.</summary>
    private (string Point, string Type) FindMount(string path)
    {
        var existing = Path.GetFullPath(path);
        while (!Directory.Exists(existing)) existing = Path.GetDirectoryName(existing)!;
        var real = FileOwnership.Find(existing)?.RealPath ?? existing;
        var found = (Point: "/", Type: "");
        foreach (var line in mounts)
        {
            // The fields are: id, parent, device, root, mount point, options, optional fields, "-", file system type, …
            var fields = line.Split(' ');
            var point = MountTable.Unescape(fields[4]);
            if (point.Length >= found.Point.Length && PromtailStorage.IsWithin(real, point))
                found = (point, fields[Array.IndexOf(fields, "-") + 1]);
        }

        return found;
    }
}

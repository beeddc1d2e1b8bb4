using System.Text.RegularExpressions;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>The mount that a folder is on.</summary>
/// <param name="Root">The folder of the file system that is mounted.</param>
internal sealed partial record FolderMount(string Point, string Root, string Type)
{
    /// <summary>In a container: whether the files are deleted with it, because they are in its own layer or in
    /// memory.</summary>
    public bool EndsWithContainer => Point == "/" || Type == "tmpfs";

    /// <summary>Whether this is an anonymous volume of Docker or Podman, which <c>compose down</c> abandons.</summary>
    public bool IsAnonymousVolume => AnonymousVolume().IsMatch(Root);

    /// <summary>In a pod: whether the files are deleted with it. That includes an <c>emptyDir</c>, and the volume that
    /// containerd, CRI-O or Docker creates for an image's <c>VOLUME</c>.</summary>
    public bool EndsWithPod => EndsWithContainer || IsAnonymousVolume || PodVolume().IsMatch(Root);

    /// <summary>Finds the mount that has a path, or would have it once it is created.</summary>
    /// <param name="mounts">The lines of <c>/proc/self/mountinfo</c>.</param>
    public static FolderMount Find(string path, IReadOnlyList<string> mounts)
    {
        var existing = Path.GetFullPath(path);
        while (!Directory.Exists(existing)) existing = Path.GetDirectoryName(existing)!;
        var real = $"{FileOwnership.Find(existing)?.RealPath ?? existing}/";
        var found = new FolderMount("/", "/", "");
        foreach (var line in mounts)
        {
            // The fields are: id, parent, device, root, mount point, options, optional fields, "-", file system type.
            var fields = line.Split(' ');
            var point = MountTable.Unescape(fields[4]);
            if (point.Length >= found.Point.Length && real.StartsWith($"{point}/", StringComparison.Ordinal))
                found = new(point, MountTable.Unescape(fields[3]), fields[Array.IndexOf(fields, "-") + 1]);
        }

        return found;
    }

    [GeneratedRegex("/[0-9a-f]{64}/_data$")]
    private static partial Regex AnonymousVolume();

    [GeneratedRegex(@"/kubernetes\.io~empty-dir/|containers/[0-9a-f]{64}/(userdata/)?(volumes|mounts)/")]
    private static partial Regex PodVolume();
}

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Finds the id of the container that this process runs in.</summary>
internal static class OwnContainerId
{
    private const int IdLength = 64;
    private const string ContainersFolder = "/containers/";
    private const string CgroupFile = "/proc/self/cgroup";

    /// <returns>The id; "" outside of a container.</returns>
    public static string Read()
    {
        try
        {
            var cgroups = File.Exists(CgroupFile) ? File.ReadAllBytes(CgroupFile) : [];
            return Find(File.ReadAllText("/proc/self/mountinfo"), cgroups);
        }
        catch (IOException)
        {
            return ""; // without /proc, this is not a Linux container
        }
        catch (UnauthorizedAccessException)
        {
            return "";
        }
    }

    /// <summary>Docker mounts <c>/etc/hostname</c> from the container's folder, whichever cgroup version is in use. A
    /// container that shares another's network gets that one's files, so the cgroup wins if it shows an id.</summary>
    /// <param name="mountInfo">The text of <c>/proc/self/mountinfo</c>; on the host it names other containers' folders
    /// as mount points, which do not count.</param>
    /// <param name="cgroups">The text of <c>/proc/self/cgroup</c>. It has no id in a private cgroup namespace.</param>
    /// <returns>The id; "" when there is none.</returns>
    public static string Find(string mountInfo, ReadOnlySpan<byte> cgroups)
    {
        var ofMounts = FindInMounts(mountInfo);
        if (ofMounts.Length == 0) return "";
        var ofCgroup = ContainerIds.Find(cgroups);
        return ofCgroup.Length > 0 ? ofCgroup : ofMounts;
    }

    private static string FindInMounts(string mountInfo)
    {
        foreach (var line in mountInfo.Split('\n'))
        {
            // The fields are: mount id, parent id, device, root within the file system, mount point, …
            var fields = line.Split(' ');
            if (fields.Length < 5 || fields[4] is not ("/etc/hostname" or "/etc/hosts" or "/etc/resolv.conf")) continue;
            var at = fields[3].LastIndexOf(ContainersFolder, StringComparison.Ordinal);
            if (at < 0) continue;
            var id = fields[3].AsSpan(at + ContainersFolder.Length);
            var end = id.IndexOf('/');
            if (end == IdLength && id[..end].IndexOfAnyExceptInRange('0', 'f') < 0) return id[..end].ToString();
        }

        return "";
    }
}

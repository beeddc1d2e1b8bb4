namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Finds the id of the container that this process runs in.</summary>
internal static class OwnContainerId
{
    private const int IdLength = 64;
    private const string ContainersFolder = "/containers/";

    /// <returns>The id; "" outside of a container.</returns>
    public static string Read()
    {
        try
        {
            return Find(File.ReadAllText("/proc/self/mountinfo"));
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

    /// <summary>Finds the container's id in the mount table. Docker mounts <c>/etc/hostname</c> from the container's
    /// own folder, whichever cgroup version is in use.</summary>
    /// <param name="mountInfo">The text of <c>/proc/self/mountinfo</c>; on the host it names other containers' folders
    /// as mount points, which do not count.</param>
    /// <returns>The id; "" when there is none.</returns>
    public static string Find(string mountInfo)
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

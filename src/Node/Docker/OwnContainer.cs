using Weir.Node.ContainerLogs;

namespace Weir.Node.Docker;

/// <summary>Detects the container that this process runs in.</summary>
/// <remarks>Its log is collected like any other, but Weir's messages about delivering it must not cause a feedback
/// loop. So nothing is logged for each successful line, batch or push, and repeated messages are throttled. The log is
/// also read at most once every <see cref="LogOutput.OwnPause"/>, so even a debug line for each delivery causes only
/// one small delivery in that time.</remarks>
public static class OwnContainer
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

    /// <summary>A container's log is the output of its first process. Weir's output goes elsewhere if it was started
    /// by <c>docker exec</c>, or redirected.</summary>
    /// <returns>The id of the container whose log has Weir's own log; "" if there is none.</returns>
    internal static string ReadIfLogged()
    {
        try
        {
            var output = new FileInfo("/proc/self/fd/2").LinkTarget;
            var isShared = output is not (null or "/dev/null") && output == new FileInfo("/proc/1/fd/2").LinkTarget;
            return isShared ? Read() : "";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    /// <summary>Whether Weir is the first process, or the child of the one that <c>--init</c> adds.</summary>
    internal static bool IsMainProcess()
    {
        if (Environment.ProcessId == 1) return true;
        try
        {
            return File.ReadAllText("/proc/1/comm") == "docker-init\n"
                && File.ReadLines("/proc/self/status").Contains("PPid:\t1");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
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

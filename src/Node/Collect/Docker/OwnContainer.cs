using Weir.Node.Collect.ContainerLogs;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Docker;

/// <summary>Tells how this process relates to its container and to that container's log.</summary>
/// <remarks>Its log is collected like any other, but Weir's messages about delivering it must not cause a feedback
/// loop. So nothing is logged for each successful line, batch or push, and repeated messages are throttled. The log is
/// also read at most once every <see cref="LogOutput.OwnPause"/>, so even a debug line for each delivery causes only
/// one small delivery in that time.</remarks>
public static class OwnContainer
{
    /// <summary>A container's log is the output of its first process. Weir's output goes elsewhere if it was started
    /// by <c>docker exec</c>, or redirected.</summary>
    /// <returns>The id of the container whose log has Weir's own log; "" if there is none.</returns>
    internal static string ReadIfLogged()
    {
        try
        {
            var output = new FileInfo("/proc/self/fd/2").LinkTarget;
            var isShared = output is not (null or "/dev/null") && output == new FileInfo("/proc/1/fd/2").LinkTarget;
            return isShared ? OwnContainerId.Read() : "";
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
}

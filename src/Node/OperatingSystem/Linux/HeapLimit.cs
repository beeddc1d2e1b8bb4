using System.Globalization;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Lowers the runtime's heap limit where the kernel would otherwise kill or throttle the process: in a small
/// container, and under the cgroup's <c>memory.high</c>, which systemd's <c>MemoryHigh=</c> sets. The runtime only
/// reads <c>memory.max</c>.</summary>
internal static class HeapLimit
{
    private const string Setting = "GCHeapHardLimit";
    private const string Unified = "0::";

    /// <summary>The lowest heap limit. Exceeding <c>memory.high</c> only slows the process, so a tiny value must not
    /// make it fail.</summary>
    private const long BytesMin = 48 * 1024 * 1024;

    /// <summary>Lowers the runtime's limit. Call it before anything is sized by that limit.</summary>
    public static void Apply()
    {
        var isExplicit = Environment.GetEnvironmentVariable($"DOTNET_{Setting}") is not null
            || Environment.GetEnvironmentVariable($"DOTNET_{Setting}Percent") is not null;
        if (isExplicit) return;

        var byRuntime = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        var bytes = Math.Min(LeaveRoomOutside(byRuntime), Find("/proc/self/cgroup", "/sys/fs/cgroup") ?? byRuntime);
        if (bytes >= byRuntime) return;
        AppContext.SetData(Setting, (ulong)bytes);
        GC.RefreshMemoryLimit();
    }

    /// <summary>Returns the heap limit that leaves enough of a container's memory to the rest of the process.</summary>
    /// <param name="heapBytes">The runtime's limit, which leaves a quarter.</param>
    public static long LeaveRoomOutside(long heapBytes)
    {
        var memory = (long)(heapBytes / HeapRoom.HeapShare);
        return Math.Min(heapBytes, Math.Max(memory - HeapRoom.OutsideHeapBytes, BytesMin));
    }

    /// <param name="membership">The file that names the process's cgroups.</param>
    /// <param name="mount">The root of cgroups v2.</param>
    /// <returns>The heap's limit in bytes; null unless the cgroup or a parent has a <c>memory.high</c>.</returns>
    public static long? Find(string membership, string mount)
    {
        var line = Array.Find(ReadLines(membership), one => one.StartsWith(Unified, StringComparison.Ordinal));
        var lowest = long.MaxValue;
        for (var group = line?[Unified.Length..]; group is not null; group = Path.GetDirectoryName(group))
        {
            if (ReadLines(Path.Join(mount, group, "memory.high")) is [var text]
                && long.TryParse(text, CultureInfo.InvariantCulture, out var high)) lowest = Math.Min(lowest, high);
        }

        return lowest == long.MaxValue ? null : Math.Max((long)(lowest * HeapRoom.HeapShare), BytesMin);
    }

    private static string[] ReadLines(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllLines(path) : [];
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}

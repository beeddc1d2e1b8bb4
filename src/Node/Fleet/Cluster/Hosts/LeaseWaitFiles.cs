using System.Globalization;
using Weir.Protocol.Checksums;
using Weir.Routing.Cluster.Hosts;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster.Hosts;

/// <summary>Keeps one small file for each lane that waits for a lease to end, so that a restart does not begin the wait
/// again. A lease allows one writer to push an offer for a limited time.</summary>
/// <remarks>Times are stored as monotonic timestamps, so a step of the wall clock has no effect. A file is valid only
/// until the next reboot, so it needs no fsync.</remarks>
/// <param name="clock">Identifies the monotonic clock; null if that is unknown, and then nothing is stored.</param>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal sealed class LeaseWaitFiles(string folder, string? clock, IProcessLog log) : ILeaseWaits
{
    public const string FolderName = "lease-waits";

    private const string BootIdFile = "/proc/sys/kernel/random/boot_id";
    private const string ClockOffsetsFile = "/proc/self/timens_offsets";

    private int _failures;

    /// <summary>Combines the boot id with the offsets of the time namespace, by which containers can differ.</summary>
    public static string? IdentifyClock()
    {
        try
        {
            var offsets = File.Exists(ClockOffsetsFile) ? File.ReadAllText(ClockOffsetsFile) : "";
            return $"{File.ReadAllText(BootIdFile).Trim()}/{Fnv1a.Add(Fnv1a.Start, offsets):x16}";
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public (ulong Writer, long Since) GetOrAdd(LaneKey lane, long fragment, long since)
    {
        var (writer, earlier) = Read(lane, fragment);
        if (earlier <= since) return (writer, earlier.Value);
        Write(lane, fragment, writer, since);
        return (writer, since);
    }

    public void NoteLease(LaneKey lane, long fragment, ulong writer) => Write(lane, fragment, writer, since: null);

    public void Remove(LaneKey lane)
    {
        try
        {
            if (Directory.Exists(folder)) File.Delete(GetPath(lane));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            LogFirst(failure);
        }
    }

    private (ulong Writer, long? Since) Read(LaneKey lane, long fragment)
    {
        var (path, culture) = (GetPath(lane), CultureInfo.InvariantCulture);
        try
        {
            // The final newline shows that the file is complete.
            if (File.Exists(path) && File.ReadAllText(path).Split('\n') is [var boot, var id, var owner, var time, ""]
                && (boot, id) == (clock, fragment.ToString(culture)) && ulong.TryParse(owner, culture, out var writer))
                return (writer, long.TryParse(time, NumberStyles.None, culture, out var since) ? since : null);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            LogFirst(failure);
        }

        return (0, null);
    }

    private void Write(LaneKey lane, long fragment, ulong writer, long? since)
    {
        if (clock is null) return;
        try
        {
            Directory.CreateDirectory(folder);
            File.WriteAllText(GetPath(lane),
                string.Create(CultureInfo.InvariantCulture, $"{clock}\n{fragment}\n{writer}\n{since}\n"));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            LogFirst(failure);
        }
    }

    private string GetPath(LaneKey lane)
    {
        var name = string.Create(
            CultureInfo.InvariantCulture, $"{lane.Destination}\n{lane.Endpoint}\n{lane.Tenant}\n{lane.Partition}");
        return Path.Combine(folder, $"{Fnv1a.Add(Fnv1a.Start, name):x16}");
    }

    private void LogFirst(Exception failure)
    {
        if (Interlocked.Increment(ref _failures) > 1) return;
        log.Write(LogSeverity.Warn, "cluster",
            "cannot record the wait for a writer's lease, so a restart can delay or duplicate a push; check the disk",
            new LogField("error", failure.Message));
    }
}

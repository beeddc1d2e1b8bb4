using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;
using HostRecord = Weir.Protocol.Cluster.ClusterDecision.Types.HostEnrolled;
using StartFailure = Weir.Protocol.Cluster.ClusterDecision.Types.StartFailure;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Decides whether a departed host counts as unable to start with its configuration.</summary>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal static class StartFailures
{
    private const int ErrorLengthMax = 300;

    /// <summary>How long the failure of a non-permanent host is reported. Such a host may have been removed instead of
    /// fixed.</summary>
    private static readonly TimeSpan ShownFor = TimeSpan.FromHours(1);

    /// <summary>An unchanged failure is stored only this often, because a fleet in a crash loop reports every few
    /// seconds.</summary>
    private static readonly TimeSpan RenewAfter = TimeSpan.FromMinutes(5);

    /// <summary>Returns only the first line of an error. The other lines quote the configuration, and must not leave
    /// the host.</summary>
    public static string Summarize(string error) => FaultText.Cut(error.Split('\n')[0], ErrorLengthMax);

    /// <returns>The host's start failure. Null if there is none, if it has expired, or if the host has run or was
    /// forgotten since.</returns>
    public static StartFailure? Find(HostRecord record, DateTimeOffset now)
    {
        var failure = record.StartFailure;
        if (failure is null || failure.LastStartedAtMs != record.StartedAtMs) return null;
        if (record.Status == HostStatus.Retired) return null;
        return record.Lifetime == HostLifetime.Permanent || GetAge(failure, now) < ShownFor ? failure : null;
    }

    /// <param name="last">The final goodbye, which the host sends after its last push; null if there was none.</param>
    /// <returns>The failure for the new record of a host that has departed.</returns>
    public static StartFailure? FindAtDeparture(HostRecord record, Goodbye? last, DateTimeOffset now) =>
        last is null ? Find(record, now) : Create(record, last.StartError, now);

    /// <returns>The record after a failed start; null if it needs no update.</returns>
    public static HostRecord? Update(HostRecord before, string error, DateTimeOffset now)
    {
        var reported = Create(before, error, now);
        if (reported is null) return null;
        var stored = Find(before, now);
        if (stored?.Error == reported.Error && GetAge(stored, now) < RenewAfter) return null;

        var record = new HostRecord(before) { StartFailure = reported };
        if (record.Status is HostStatus.Retired or HostStatus.Unknown) record.Status = HostStatus.Stopped;
        return record;
    }

    private static StartFailure? Create(HostRecord record, string error, DateTimeOffset now)
    {
        if (error.Length == 0) return null;
        return new StartFailure
        {
            Error = Summarize(error), ReportedAtMs = now.ToUnixTimeMilliseconds(), LastStartedAtMs = record.StartedAtMs,
        };
    }

    private static TimeSpan GetAge(StartFailure failure, DateTimeOffset now) =>
        now - DateTimeOffset.FromUnixTimeMilliseconds(failure.ReportedAtMs);
}

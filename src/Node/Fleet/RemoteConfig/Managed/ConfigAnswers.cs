using System.Text.Json.Serialization;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Compatibility;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Managed;

/// <summary>The body of an apply, a rollback, a pause or a resume.</summary>
/// <param name="Files">For an apply: texts by file name.</param>
/// <param name="Revision">For a rollback: its target; null for the previous revision.</param>
/// <param name="User">The user name that the client claims. The history also records the token.</param>
/// <param name="Yes">For an apply: the value of <c>--yes</c>. Hosts ask for consent only if it is false.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ConfigChange(
    Dictionary<string, string>? Files = null, double TrialSeconds = ConfigChange.TrialSecondsDefault,
    string? Revision = null, string? User = null, bool? Yes = null, IReadOnlyList<string>? Canary = null,
    string? MaxFailures = null, bool PauseAfterCanary = false)
{
    public const double TrialSecondsDefault = 30, TrialSecondsMax = 3600;

    /// <inheritdoc cref="RolloutPolicy.Parse"/>
    public RolloutControls? ParseControls() => RolloutPolicy.Parse(Canary ?? [], MaxFailures, PauseAfterCanary);
}

internal sealed record ConfigChanged(RolloutEntry Rollout, IReadOnlyList<string> Warnings);

/// <param name="IsPaused">False for a resume.</param>
/// <param name="Author">"" for the pause after the canaries.</param>
internal sealed record PauseEntry(DateTimeOffset Time, bool IsPaused, string Author);

/// <summary>An entry of <c>weir config history</c>.</summary>
/// <param name="Action"><c>apply</c> or <c>rollback</c>.</param>
/// <param name="State">One of <see cref="Running"/>, <see cref="Complete"/> and <see cref="RolledBack"/>. A paused
/// rollout counts as running.</param>
/// <param name="UntriedFiles">During the pause after the canaries: the changed files that none has tried.</param>
internal sealed record RolloutEntry(
    long Number, DateTimeOffset Time, string Action, string Revision, string PreviousRevision, string Author,
    string State, string Reason, string Code = "", bool IsPaused = false, int MaxFailures = 0,
    IReadOnlyList<PauseEntry>? Pauses = null, IReadOnlyList<string>? UntriedFiles = null)
{
    public const string Running = "running", Complete = "complete", RolledBack = "rolled_back";

    public static RolloutEntry Create(RolloutRecord record) => new(
        record.Number, DateTimeOffset.FromUnixTimeMilliseconds(record.Id), record.IsRollback ? "rollback" : "apply",
        record.Revision, record.PreviousRevision, record.Author,
        record.State switch { RolloutState.Running => Running, RolloutState.Complete => Complete, _ => RolledBack },
        record.Reason, record.Code, RolloutPolicy.IsPaused(record), record.Controls?.FailuresMax ?? 0,
        [
            .. record.Pauses.Select(
                one => new PauseEntry(DateTimeOffset.FromUnixTimeMilliseconds(one.AtMs), one.IsPaused, one.Author)),
        ],
        RolloutPolicy.IsPausedAfterCanary(record) ? [.. record.UntriedFiles] : []);
}

/// <param name="State">One of <see cref="States"/>.</param>
/// <param name="Revision">"" for the host's local configuration, or "unknown" if the host is known only from the
/// inventory.</param>
/// <param name="HoldsEarlierLines">Whether the host's backlog has lines that an earlier configuration
/// processed.</param>
internal sealed record HostRevision(
    string Id, string Name, string State, string Revision, string File, string Detail, string Code = "",
    string Remedy = "", IReadOnlyList<string>? Commands = null, bool HoldsEarlierLines = false)
{
    public const string Failed = "failed", Trial = "trial", Pending = "pending", Current = "current";
    public const string Declined = "declined";

    private const string EarlierLines = "holds lines from before the rollout";

    /// <summary>All states, in the order in which hosts are listed.</summary>
    public static readonly string[] States =
        [Failed, Declined, Trial, Pending, "unknown", "offline", Current, "unmanaged"];

    /// <summary>As in the list of hosts, such as alive, stopped or missing.</summary>
    public string Status { get; init; } = "";

    public static HostRevision Create(Member host, RolloutLog log)
    {
        if (host.IsRecalled)
            return new(host.Id, host.State.Name, "offline", "unknown", "", "if managed, it catches up when it returns");

        var latest = log.Latest;
        var target = latest is { State: RolloutState.Running } ? latest.Id : RolloutLog.GetStable(latest).Id;
        var managed = host.State.Managed;
        var (state, detail) = managed switch
        {
            null => ("unmanaged", "started without --cluster.managed"),
            _ when !host.IsLive => ("offline", "catches up when it returns"),
            _ when ManagedRollout.HasFailed(managed, target) =>
                (managed.HasDeclined ? Declined : Failed, managed.Failure),
            _ when log.IsUnknown(managed.Rollout) => ("unknown", "the writers have no record of this rollout"),
            _ when managed.Rollout != target || managed.Failure.Length > 0 => (Pending, managed.Failure),
            { IsOnTrial: true } => (Trial, ""),
            _ => (Current, managed is { File: "", Revision: not "" } ? "no file matches this host" : ""),
        };
        if (managed is null && !host.IsLive) detail = $"offline; {detail}";
        var fault = state is Failed or Declined ? HostFailure.Read(host) : null;
        var holdsEarlierLines = managed is not null && HasEarlierLines(host, RolloutLog.GetStable(latest).Id);
        if (holdsEarlierLines && fault is null) detail += $"{(detail.Length > 0 ? "; " : "")}{EarlierLines}";
        return new(host.Id, host.State.Name, state, managed?.Revision ?? "", managed?.File ?? "",
            fault?.Cause ?? detail, fault?.Code ?? "", fault?.Remedy ?? "", fault?.RemedyParts.Commands ?? [],
            holdsEarlierLines);
    }

    /// <param name="stable">The last completed rollout.</param>
    private static bool HasEarlierLines(Member host, long stable)
    {
        var managed = host.State.Managed;
        if (host.IsLive) return managed.HoldsEarlierLines;
        // The whole backlog of an offline host is older than a rollout that the host has missed.
        var backlogBytes = host.LastGoodbye?.BacklogBytes ?? host.State.Lanes.Sum(lane => lane.BacklogBytes);
        return backlogBytes > 0 && (managed.HoldsEarlierLines || managed.Rollout < stable);
    }
}

/// <summary>The answer of <c>/api/v1/config</c>.</summary>
/// <param name="Rollout">The latest rollout, or null before the first apply.</param>
/// <param name="Counts">All hosts by state, including those that are not listed.</param>
/// <param name="HostsWithEarlierLines">How many hosts hold lines from before a rollout, listed or not.</param>
internal sealed record ConfigStatus(
    RolloutEntry? Rollout, Dictionary<string, int> Counts, IReadOnlyList<HostRevision> Hosts,
    int HostsWithEarlierLines = 0) : RolloutFlags
{
    public const string Path = "/api/v1/config";

    /// <param name="name">Lists only the hosts whose name contains it.</param>
    public static ConfigStatus Create(RolloutLog log, IEnumerable<Member> members, string name, int limit)
    {
        var latest = log.Latest;
        var hosts = members.Where(one => !one.IsWriter)
            .Select(one => HostRevision.Create(one, log) with { Status = one.GetStatus() })
            .OrderBy(host => Array.IndexOf(HostRevision.States, host.State))
            .ThenByDescending(host => host.HoldsEarlierLines)
            .ThenBy(host => host.Name, StringComparer.Ordinal).ToList();
        return new ConfigStatus(
            latest is null ? null : RolloutEntry.Create(latest), hosts.CountBy(host => host.State).ToDictionary(),
            [.. hosts.Where(host => host.Name.Contains(name, StringComparison.OrdinalIgnoreCase)).Take(limit)],
            hosts.Count(host => host.HoldsEarlierLines));
    }
}

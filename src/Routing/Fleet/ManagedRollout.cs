using Weir.Protocol.Cluster;
using Weir.Protocol.Collectors;
using Weir.Routing.Cluster.Membership;

namespace Weir.Routing.Fleet;

/// <summary>Drives a <see cref="Rollout"/> from the states that managed hosts report. A new coordinator can continue
/// from those states and the record alone. One caller.</summary>
/// <param name="nextId">The revision that is rolled out.</param>
/// <param name="previousId">The revision that hosts run until their wave, and after a rollback.</param>
/// <param name="find">Reads a revision; null while this writer lacks its files.</param>
/// <param name="isUnknown">See <see cref="RolloutLog.IsUnknown"/>.</param>
internal sealed class ManagedRollout(
    string nextId, string previousId, Func<string, Revision?> find, Func<long, bool> isUnknown)
{
    /// <summary>5,000 hosts take seven waves.</summary>
    public const int Growth = 5;

    /// <summary>Beyond its trial, the time for a host to restart or to find another writer.</summary>
    public static readonly TimeSpan ReportWithin = TimeSpan.FromMinutes(1);

    /// <summary>One host may vanish during its trial for so many that passed: large fleets lose hosts daily.</summary>
    private const int PassedPerLost = 100;

    private const string New = "new", Old = "old";

    private readonly Dictionary<string, DateTimeOffset> _admittedAt = [];
    private Revision? _next = find(nextId), _previous = find(previousId);

    /// <summary>Reads the revisions that were missing so far.</summary>
    /// <returns>Whether the one that all hosts should reach is available.</returns>
    public bool ReadFiles(RolloutRecord record)
    {
        (_next, _previous) = (_next ?? find(nextId), _previous ?? find(previousId));
        return (record.State == RolloutState.RolledBack ? _previous : _next) is not null;
    }

    public static bool HasFailed(ManagedState host, long rollout) =>
        host.Failure.Length > 0 && host.FailedRollout == rollout;

    /// <summary>Evaluates the trials, and starts the next wave when the current one has passed.</summary>
    /// <param name="record">A running rollout.</param>
    /// <returns>The record as it should be now. Store it before any order is sent.</returns>
    public RolloutRecord Advance(RolloutRecord record, IReadOnlyList<Member> members, DateTimeOffset now)
    {
        foreach (var id in record.Canaries) _admittedAt.TryAdd(id, now);
        // A canary without traffic would prove little.
        var nodes = members.Where(host => IsAffected(host, record.Id))
            .OrderByDescending(host => host.State.Traffic?.ReadLines >= 1)
            .ThenBy(host => host.State.Name, StringComparer.Ordinal)
            .Select(host => Track(host, record.Id, now)).OfType<FleetNode>().ToList();
        if (nodes.Find(node => node.Complaint is not null) is { } failed)
            return RollBack(record, $"{failed.Name}: {failed.Error}");

        // After a restart of all writers, a canary may not have reconnected yet.
        var unheard = record.Canaries.Except(members.Select(host => host.Id))
            .Select(id => new FleetNode(id) { Name = id }).ToList();
        var overdue = now - TimeSpan.FromMilliseconds(record.TrialMs) - ReportWithin;
        var lost = nodes.Concat(unheard).Where(node => _admittedAt.GetValueOrDefault(node.Id, now) < overdue).ToList();
        var passed = nodes.Where(node => node.RunsSince is not null).ToLookup(node => node.File);
        if (lost.GroupBy(node => node.File).FirstOrDefault(same =>
            same.Count() * PassedPerLost > passed[same.Key].Count() || same.Any(unheard.Contains)) is { } silent)
            return RollBack(record, $"{silent.First().Name}: stopped reporting during its trial, and may have crashed");
        if (unheard.Count > 0) return record;

        nodes = [.. nodes.Except(lost)];
        var engine = new Rollout(
            new FleetState([.. nodes.Select(node => new FleetFile(node.File, New, Old)).Distinct()], nodes),
            settles: TimeSpan.Zero, together: 1) { Growth = Growth };
        foreach (var same in nodes.Where(node => node.Given == Old).GroupBy(node => node.File))
            foreach (var node in same.Take(engine.CountFreePlaces(same.Key))) _admittedAt[node.Id] = now;

        var advanced = record.Clone();
        advanced.Canaries.Clear();
        advanced.Canaries.Add(nodes.Where(node => _admittedAt.ContainsKey(node.Id) && !passed.Contains(node.File))
            .Select(node => node.Id).Order(StringComparer.Ordinal));
        if (nodes.TrueForAll(node => node.RunsSince is not null)) advanced.State = RolloutState.Complete;
        return advanced;
    }

    /// <returns>The order for a host that does not run what it should; otherwise null.</returns>
    public RunRevision? FindOrder(RolloutRecord record, Member host)
    {
        // A writer that lacks the newest decisions must not undo them.
        if (host is not { IsLive: true, State.Managed: { } state } || state.Rollout > record.Id) return null;
        var isNext = record.State == RolloutState.Complete || (record.State == RolloutState.Running
            && (_admittedAt.ContainsKey(host.Id) || state.Rollout == record.Id || HasFailed(state, record.Id)));
        var (id, revision) = isNext ? (record.Id, _next) : (record.PreviousId, _previous);
        if (revision is null || (!isNext && isUnknown(state.Rollout))) return null;
        var file = revision.FindFile(host) ?? "";
        if (HasFailed(state, id) || (state.Rollout == id && state.File == file && state.Failure.Length == 0))
            return null;
        // Outside the waves, a host that collects nothing yet has nothing better to revert to.
        var isNewHost = state.File.Length == 0 && host.State.Destinations.Count == 0
            && !(isNext && record.State == RolloutState.Running);
        return new RunRevision
        {
            Rollout = id, Revision = revision.Id, File = file, Text = revision.Files.GetValueOrDefault(file, ""),
            TrialMs = isNewHost || state.Rollout > id ? 0 : record.TrialMs,
        };
    }

    private bool IsAffected(Member host, long rollout) => host.State.Managed is { } state
        && (FindText(_next, host) != FindText(_previous, host) || isUnknown(state.Rollout) || state.Rollout == rollout);

    /// <returns>Null for a host that the rollout does not wait for.</returns>
    private FleetNode? Track(Member host, long rollout, DateTimeOffset now)
    {
        var state = host.State.Managed;
        var outcome = HasFailed(state, rollout) ? ConfigurationOutcome.Failed
            : state.Rollout != rollout ? ConfigurationOutcome.Unset
            : state.IsOnTrial ? ConfigurationOutcome.Applying : ConfigurationOutcome.Applied;
        // A host reports its trial before it loads the file, so only one that vanished afterwards may have crashed.
        var isOffline = outcome == ConfigurationOutcome.Unset ? !host.IsLive
            : outcome == ConfigurationOutcome.Applying && host.Condition == MemberCondition.Left;
        if (isOffline || outcome == ConfigurationOutcome.Applied) _admittedAt.Remove(host.Id);
        else if (outcome == ConfigurationOutcome.Applying) _admittedAt.TryAdd(host.Id, now);

        var has = outcome == ConfigurationOutcome.Unset ? Old : New;
        return isOffline ? null : new FleetNode(host.Id)
        {
            Name = host.State.Name, File = _next?.FindFile(host) ?? "", Outcome = outcome, Error = state.Failure,
            Has = has, Given = _admittedAt.ContainsKey(host.Id) ? New : has,
            RunsSince = outcome == ConfigurationOutcome.Applied ? now : null, SeenAt = now,
        };
    }

    private static string? FindText(Revision? revision, Member host) =>
        revision?.FindFile(host) is { } file ? revision.Files[file] : null;

    // The reason is stored on every writer, and its text comes from a host.
    private static RolloutRecord RollBack(RolloutRecord record, string reason) => new(record)
    {
        State = RolloutState.RolledBack,
        Reason = reason[..Math.Min(reason.Length, 2 * MembershipLimits.ErrorLengthMax)],
    };
}

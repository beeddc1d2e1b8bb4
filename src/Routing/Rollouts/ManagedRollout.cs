using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Rollouts;

/// <summary>Advances a rollout from the states that managed hosts report. If another writer takes over, it needs only
/// those states and the stored <see cref="RolloutRecord"/>. Not thread-safe.</summary>
/// <param name="nextId">The revision that is rolled out.</param>
/// <param name="previousId">The revision that hosts run until their wave, and after a rollback.</param>
/// <param name="find">Reads a revision; null while this writer lacks its files.</param>
/// <param name="isUnknown">See <see cref="RolloutLog.IsUnknown"/>.</param>
internal sealed class ManagedRollout(
    string nextId, string previousId, Func<string, Revision?> find, Func<long, bool> isUnknown)
{
    /// <summary>How long a host may take, in addition to its trial, to restart or to find another writer.</summary>
    public static readonly TimeSpan ReportWithin = TimeSpan.FromMinutes(1);

    /// <summary>One host may stop reporting during its trial for every 100 hosts that passed, without failing the
    /// rollout. Large fleets lose hosts daily.</summary>
    private const int PassedPerLost = 100;

    /// <summary>How long a host waits for a sample line to check the revision with, in milliseconds. The longer wait is
    /// for hosts that have log lines, and during a running rollout only for canaries. Hosts without lines would use up
    /// their wait in every wave, and so delay the rollout.</summary>
    private const int QuietWaitMs = 8_000, BurstWaitMs = 20_000;

    /// <summary>The most canary ids and file names, and the longest failure reason, in a <see cref="RolloutRecord"/>.
    /// The record must stay small, because every writer stores it, and the reason is text that a host sent.</summary>
    private const int StoredCanariesMax = 100, StoredFilesMax = 100, ReasonLengthMax = 1000;

    private readonly Dictionary<string, DateTimeOffset> _admittedAt = [];
    private Revision? _next = find(nextId), _previous = find(previousId);

    /// <summary>See <see cref="RolloutLog.FindRollbackConsentMs"/>.</summary>
    public Func<long, long?> FindRollbackConsentMs { get; init; } = _ => null;

    /// <summary>Reads the revisions that were missing so far.</summary>
    /// <returns>Whether the revision that all hosts should end up with is available.</returns>
    public bool ReadFiles(RolloutRecord record)
    {
        (_next, _previous) = (_next ?? find(nextId), _previous ?? find(previousId));
        return (record.State == RolloutState.RolledBack ? _previous : _next) is not null;
    }

    public static bool HasFailed(ManagedState host, long rollout) =>
        host.Failure.Length > 0 && host.FailedRollout == rollout;

    /// <summary>Evaluates the trials, and starts the next wave when the current one has passed.</summary>
    /// <param name="record">A running rollout.</param>
    /// <param name="hasHiddenHosts">Whether some hosts are behind a writer that is unreachable.</param>
    /// <returns>The record as it should be now. Store it before any order is sent.</returns>
    public RolloutRecord Advance(
        RolloutRecord record, IReadOnlyList<Member> members, DateTimeOffset now, bool hasHiddenHosts = false)
    {
        foreach (var id in record.Canaries) _admittedAt.TryAdd(id, now);
        // Order the hosts by their suitability as canaries. Hosts with log lines come first, and then those that have
        // reported whether they have any.
        var hosts = members.Where(host => Changes(host) || host.State.Managed?.Rollout == record.Id)
            .OrderByDescending(host =>
                (RolloutWaves.HasLines(host), host.State.Managed.HasHadLines, RolloutWaves.GetLineRate(host) >= 1))
            .ThenBy(host => host.State.Name, StringComparer.Ordinal)
            .Select(host => Track(host, record, now)).OfType<RolloutHost>().ToList();
        var advanced = record.Clone();
        if (advanced.Controls is { } controls)
            controls.FailuresMax = Math.Max(controls.FailuresMax, controls.FailuresPercent * hosts.Count / 100);

        // Wait for canaries that are not connected, until they are overdue. After a restart of all writers, they may
        // not have reconnected yet.
        var unheard = record.Canaries.Except(members.Select(host => host.Id)).ToList();
        var overdue = unheard.FindAll(id => IsOverdue(id, record, now));
        var failed = ListFailures(hosts);
        if (failed.Count + overdue.Count > (advanced.Controls?.FailuresMax ?? 0))
            return failed is [var first, ..] ? RollBack(advanced, first) : RollBack(advanced, overdue[0], null);
        if (unheard.Count > overdue.Count) return advanced;

        advanced.Canaries.Clear();
        if (hosts.Exists(host => host.IsOpen) || MustPauseForOffline(record, members, hosts))
            Admit(advanced, hosts, now);
        // Roll back if no host has passed. Otherwise hosts that join later would get a revision that nobody has
        // accepted.
        else if (hosts.Count > 0 && !hosts.Exists(host => host.Phase == HostPhase.Passed))
            return RollBack(advanced, hosts[0]);
        // No host has tried the revision. If it were complete, the hidden hosts would all get it at once.
        else if (hosts.Count == 0 && hasHiddenHosts) return advanced;
        // The remaining hosts may be offline during the pause after the canaries, and must still wait for the resume.
        else if (!RolloutPolicy.IsPausedAfterCanary(advanced)) advanced.State = RolloutState.Complete;
        return advanced;
    }

    /// <returns>The order to send to a host that is not running the revision that it should run; otherwise
    /// null.</returns>
    public RunRevision? FindOrder(RolloutRecord record, Member host)
    {
        // Send no order to a host that runs a newer rollout, because this writer may not have received the newest
        // decisions.
        if (host is not { IsLive: true, State.Managed: { } state } || state.Rollout > record.Id) return null;
        var isNext = record.State == RolloutState.Complete || (record.State == RolloutState.Running
            && (_admittedAt.ContainsKey(host.Id) || state.Rollout == record.Id || HasFailed(state, record.Id)));
        var (id, revision) = isNext ? (record.Id, _next) : (record.PreviousId, _previous);
        if (revision is null || (!isNext && isUnknown(state.Rollout))) return null;
        var file = revision.FindFile(host) ?? "";
        if (HasFailed(state, id) || (state.Rollout == id && state.File == file && state.Failure.Length == 0))
            return null;
        // A host that collects nothing yet gets the revision without a trial, because it has nothing to revert to. This
        // does not apply while it is part of a running rollout's wave.
        var isNewHost = state.File.Length == 0 && host.State.Destinations.Count == 0
            && !(isNext && record.State == RolloutState.Running);
        var rollbackConsentMs = FindRollbackConsentMs(id);
        return new RunRevision
        {
            Rollout = id, Revision = revision.Id, File = file, Text = revision.Files.GetValueOrDefault(file, ""),
            TrialMs = isNewHost || state.Rollout > id ? 0 : record.TrialMs,
            ConsentMs = isNewHost ? 0 : isNext ? record.ConsentMs : record.PreviousConsentMs,
            IsRollback = rollbackConsentMs is not null, RollbackConsentMs = isNewHost ? 0 : rollbackConsentMs ?? 0,
            LineWaitMs = RolloutWaves.HasLines(host)
                && (record.State != RolloutState.Running || record.Canaries.Contains(host.Id))
                ? BurstWaitMs : QuietWaitMs,
        };
    }

    /// <summary>Answers a host that has just started, and for which <see cref="FindOrder"/> has no order.</summary>
    /// <returns>Null unless the host's sources are waiting for an answer.</returns>
    public static RunRevision? FindConfirmation(Member host) =>
        host is { IsLive: true, State.Managed.AwaitsRevision: true } ? new RunRevision { KeepsCurrent = true } : null;

    /// <summary>Whether the rollout changes the text of the host's configuration.</summary>
    public bool Changes(Member host) => host.State.Managed is { } state
        && (FindText(_next, host) != FindText(_previous, host) || isUnknown(state.Rollout));

    /// <summary>Selects the hosts that get the new revision next: first the operator's canaries, then a canary for each
    /// file that needs one, and then growing waves of hosts. The pause after the canaries follows the operator's
    /// canaries if there are any, and otherwise those of the files.</summary>
    private void Admit(RolloutRecord record, List<RolloutHost> hosts, DateTimeOffset now)
    {
        var isSupervised = record.Controls is { PausesAfterCanary: true } or { Canaries.Count: > 0 };
        var files = hosts.GroupBy(host => host.File).Select(same => new RolloutWaves([.. same], isSupervised))
            .ToLookup(file => file.NeedsCanary);
        var chosen = hosts.FindAll(host => host is { IsChosen: true, IsOpen: true });
        var canaries = chosen.Count > 0 || PausesAfterChosen(record) ? chosen
            : [.. files[true].SelectMany(file => file.OnTrial.Concat(file.ChooseNext()))];
        if (canaries.Count == 0 && record.Controls is { PausesAfterCanary: true })
        {
            record.Controls.PausesAfterCanary = false;
            record.UntriedFiles.Add(ListUntriedFiles(hosts).Order(StringComparer.Ordinal).Take(StoredFilesMax));
            RolloutPolicy.AddPause(record, isPaused: true, author: "", now);
        }

        var next = RolloutPolicy.IsPaused(record) ? []
            : chosen.Count > 0 || record.Controls is { PausesAfterCanary: true } ? canaries
            : canaries.Concat(files[false].SelectMany(file => file.ChooseNext()));
        foreach (var host in next) _admittedAt.TryAdd(host.Member.Id, now);
        record.Canaries.Add(canaries.Select(host => host.Member.Id).Where(_admittedAt.ContainsKey)
            .Order(StringComparer.Ordinal).Take(StoredCanariesMax));
    }

    private static bool PausesAfterChosen(RolloutRecord record) =>
        record.Controls is { PausesAfterCanary: true, Canaries.Count: > 0 };

    /// <summary>Whether the operator's canaries have passed, and only offline hosts remain. If the rollout were
    /// complete, those hosts would get the revision on their return, without a resume.</summary>
    private bool MustPauseForOffline(RolloutRecord record, IReadOnlyList<Member> members, List<RolloutHost> hosts) =>
        PausesAfterChosen(record) && hosts.Exists(host => host.Phase == HostPhase.Passed)
        && members.Any(host => !host.IsLive && Changes(host) && host.State.Managed.Rollout != record.Id);

    /// <summary>Lists the files that are new, changed or newly selected for a host, and with which no host has
    /// passed.</summary>
    private IEnumerable<string> ListUntriedFiles(List<RolloutHost> hosts)
    {
        var changed = (_next ?? Revision.Empty).Files
            .Where(file => file.Value != _previous?.Files.GetValueOrDefault(file.Key)).Select(file => file.Key);
        var tried = hosts.Where(host => host.Phase == HostPhase.Passed).Select(host => host.File);
        return changed.Concat(hosts.Select(host => host.File)).Except(tried.Append(""));
    }

    private static List<RolloutHost> ListFailures(List<RolloutHost> hosts) =>
    [
        .. hosts.Where(host => host.Phase == HostPhase.Failed),
        .. hosts.GroupBy(host => host.File).SelectMany(same => same.Where(host => host.Phase == HostPhase.Lost)
            .Skip(same.Count(host => host.Phase == HostPhase.Passed) / PassedPerLost)),
    ];

    private bool IsOverdue(string host, RolloutRecord record, DateTimeOffset now) =>
        now - _admittedAt.GetValueOrDefault(host, now)
            > TimeSpan.FromMilliseconds(record.ConsentMs + record.TrialMs) + ReportWithin;

    /// <returns>Null for a host that the rollout does not wait for.</returns>
    private RolloutHost? Track(Member host, RolloutRecord record, DateTimeOffset now)
    {
        var state = host.State.Managed;
        var phase = HasFailed(state, record.Id) ? (state.HasDeclined ? HostPhase.Declined : HostPhase.Failed)
            : state.Rollout != record.Id ? HostPhase.Waiting
            : state.IsOnTrial ? HostPhase.OnTrial : HostPhase.Passed;
        // Skip a host that is offline before its trial, or that left normally during it. A host that vanishes during
        // its trial stays tracked, because the new file may have crashed it.
        var isOffline = phase == HostPhase.Waiting ? !host.IsLive
            : phase == HostPhase.OnTrial && host.Condition == MemberCondition.Left;
        if (isOffline || phase is not (HostPhase.Waiting or HostPhase.OnTrial)) _admittedAt.Remove(host.Id);
        else if (phase == HostPhase.OnTrial) _admittedAt.TryAdd(host.Id, now);

        if (_admittedAt.ContainsKey(host.Id))
            phase = IsOverdue(host.Id, record, now) ? HostPhase.Lost : HostPhase.OnTrial;
        var isChosen = record.Controls?.Canaries.Any(selector => RolloutPolicy.Selects(selector, host)) ?? false;
        return isOffline ? null : new RolloutHost(host, _next?.FindFile(host) ?? "", phase, isChosen);
    }

    private static string? FindText(Revision? revision, Member host) =>
        revision?.FindFile(host) is { } file ? revision.Files[file] : null;

    private static RolloutRecord RollBack(RolloutRecord record, RolloutHost host) =>
        RollBack(record, host.Member.State.Name, host.Phase == HostPhase.Lost ? null : HostFailure.Read(host.Member));

    /// <param name="fault">Null if the host has vanished.</param>
    private static RolloutRecord RollBack(RolloutRecord record, string host, Fault? fault) => new(record)
    {
        State = RolloutState.RolledBack,
        Code = fault?.Code ?? RolloutFaults.Crashed.Code,
        Reason = FaultText.Cut(
            $"{host}: {fault?.Message ?? "stopped reporting during its trial, and may have crashed"}", ReasonLengthMax),
    };
}

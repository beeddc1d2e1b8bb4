using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Rollouts;

/// <summary>Reads the recent rollouts from the cluster's decisions, and drafts the next one. Thread-safe.</summary>
internal sealed class RolloutLog
{
    private readonly Lock _gate = new();
    private readonly Decisions _decisions;
    private readonly TimeProvider _time;
    // the keys under which the cluster's decisions about rollouts are stored; most other decisions are about hosts
    private readonly HashSet<string> _subjects = [];
    private volatile List<RolloutRecord> _all = [];

    /// <param name="decisions">The cluster's decisions, which must still be empty.</param>
    public RolloutLog(Decisions decisions, TimeProvider time)
    {
        (_decisions, _time) = (decisions, time);
        decisions.Changed += Refresh;
    }

    /// <summary>Raised after a rollout has changed. No lock is held.</summary>
    public event Action? Changed;

    /// <summary>The recent rollouts, newest first. The list is replaced, never modified.</summary>
    public List<RolloutRecord> All => _all;

    /// <summary><see cref="All"/>, with the rollouts that one from the other side of a partition has
    /// displaced.</summary>
    public List<RolloutRecord> History =>
    [
        .. All.SelectMany(record => FindDisplaced(record.Number) is { } other && other.Id != record.Id
            ? [record, other] : (RolloutRecord[])[record]),
    ];

    /// <summary>The newest rollout; null before the first apply.</summary>
    public RolloutRecord? Latest => All.FirstOrDefault();

    /// <summary>The revisions whose files every writer keeps, the newest first.</summary>
    public List<string> RevisionIds =>
        [.. All.SelectMany(one => (string[])[one.Revision, one.PreviousRevision]).Except([""])];

    /// <summary>Gets the last completed rollout, which hosts run unless a wave has reached them.</summary>
    public static (long Id, string Revision) GetStable(RolloutRecord? latest) => latest switch
    {
        null => (0, ""),
        { State: RolloutState.Complete } => (latest.Id, latest.Revision),
        _ => (latest.PreviousId, latest.PreviousRevision),
    };

    /// <summary>Whether a host got this rollout from another cluster, or after the backup that the writers were
    /// restored from.</summary>
    public bool IsUnknown(long rollout) => rollout > GetStable(Latest).Id && !All.Exists(one => one.Id == rollout);

    /// <returns>The <c>ConsentMs</c> of the earlier rollout whose revision a rollback restores. Null if the rollout is
    /// not a rollback.</returns>
    public long? FindRollbackConsentMs(long rollout)
    {
        var all = All;
        if (all.Find(one => one.Id == rollout) is not { IsRollback: true } rollback) return null;
        var applied = all.Find(
            one => one is { State: RolloutState.Complete, IsRollback: false } && one.Revision == rollback.Revision);
        return applied?.ConsentMs ?? 0;
    }

    /// <exception cref="InvalidDataException">Another rollout is running.</exception>
    public RolloutRecord DraftApply(string revision, string author, long trialMs)
    {
        var latest = Latest;
        if (latest is { State: RolloutState.Running })
        {
            throw new InvalidDataException($"rollout {latest.Number} by {latest.Author} is "
                + (RolloutPolicy.IsPaused(latest) ? $"paused; continue it with {CommandCatalogue.ConfigResume}"
                    : $"still running; wait for it ({CommandCatalogue.ConfigStatus})")
                + $", or cancel it with {CommandCatalogue.ConfigRollback}");
        }

        var stable = GetStable(latest);
        return new RolloutRecord
        {
            Number = (latest?.Number ?? 0) + 1,
            Id = Math.Max(_time.GetUtcNow().ToUnixTimeMilliseconds(), (latest?.Id ?? 0) + 1),
            Revision = revision, PreviousId = stable.Id, PreviousRevision = stable.Revision,
            Author = author, TrialMs = trialMs,
            PreviousConsentMs =
                latest is { State: RolloutState.Complete } ? latest.ConsentMs : latest?.PreviousConsentMs ?? 0,
        };
    }

    /// <exception cref="InvalidDataException">No rollout is running.</exception>
    public RolloutRecord DraftPause(bool isPaused, string author)
    {
        var record = Latest is { State: RolloutState.Running } latest ? latest.Clone()
            : throw new InvalidDataException($"no rollout is running; see {CommandCatalogue.ConfigHistory}");
        RolloutPolicy.AddPause(record, isPaused, author, _time.GetUtcNow());
        return record;
    }

    /// <summary>Cancels the running rollout, or returns all hosts at once to a completed revision.</summary>
    /// <param name="wanted">The start of a revision's id, "local", or "" for the previous revision.</param>
    /// <exception cref="InvalidDataException">There is no such revision.</exception>
    public RolloutRecord DraftRollback(string wanted, string author)
    {
        var latest = Latest ?? throw new InvalidDataException("no revision has been applied yet");
        if (latest.State == RolloutState.Running && wanted.Length == 0)
        {
            return new RolloutRecord(latest)
            {
                State = RolloutState.RolledBack, IsCancelled = true, Reason = $"cancelled by {author}",
            };
        }

        // After a failed rollout, the operator wants to undo that rollout, and not the good one before it.
        var revision = wanted.Length > 0 ? FindCompleted(wanted)
            : latest is { State: RolloutState.RolledBack, IsCancelled: false } ? latest.PreviousRevision
            : FindPrevious(GetStable(latest).Revision);
        var record = DraftApply(revision, author, 0);
        (record.State, record.IsRollback) = (RolloutState.Complete, true);
        // If the revision stays the same, keep its consent setting, so that it is not forced on hosts that have
        // declined it.
        if (revision == record.PreviousRevision) record.ConsentMs = record.PreviousConsentMs;
        return record;
    }

    public ClusterDecision Decide(RolloutRecord record) => _decisions.Decide(new ClusterDecision { Rollout = record });

    private void Refresh(ClusterDecision decision)
    {
        if (decision.Rollout is null) return;
        List<RolloutRecord> known;
        lock (_gate)
        {
            known = [.. _all, decision.Rollout];
            _subjects.Add(Decisions.SubjectOf(decision));
            _all = [.. _subjects.Select(subject => _decisions.Find(subject)!.Rollout)
                .OrderByDescending(one => (one.Number, one.State)).DistinctBy(one => one.Number)
                .Take(Decisions.RolloutsMax)];
        }

        foreach (var record in known) NoteIfDisplaced(record);
        Changed?.Invoke();
    }

    /// <summary>Keeps a rollout in the history if another one with its number has won.</summary>
    private void NoteIfDisplaced(RolloutRecord record)
    {
        var winner = All.Find(other => other.Number == record.Number);
        if (winner is null || winner.Id == record.Id || FindDisplaced(record.Number)?.Id == record.Id) return;
        var fault = RolloutFaults.Displaced.Create().With("author", winner.Author)
            .With("revision", Revision.Shorten(winner.Revision));
        _decisions.Decide(new ClusterDecision
        {
            DisplacedRollout = new RolloutRecord(record)
            {
                State = RolloutState.RolledBack, Code = fault.Code, Reason = fault.Message,
            },
        });
    }

    private RolloutRecord? FindDisplaced(long number)
    {
        var record = _decisions.Find(Decisions.GetDisplacedSubject(number))?.DisplacedRollout;
        return record?.Number == number ? record : null;
    }

    /// <summary>Finds the revision that was applied before the current one. Skips rollbacks, so that a second rollback
    /// goes further back instead of restoring the bad revision.</summary>
    private string FindPrevious(string current) =>
        All.Find(one => one is { State: RolloutState.Complete, IsRollback: false }
            && one.Revision == current && one.PreviousRevision != current)?.PreviousRevision
        ?? throw new InvalidDataException($"the history has no revision before {Revision.Shorten(current)}; specify "
            + $"one from {CommandCatalogue.ConfigHistory}");

    private string FindCompleted(string wanted) => wanted == Revision.Shorten("") ? ""
        : All.SelectMany(one => (string[])[GetStable(one).Revision, one.PreviousRevision]).Distinct()
            .Where(id => id.StartsWith(wanted, StringComparison.Ordinal)).ToList() is [var only] ? only
        : throw new InvalidDataException(
            $"{wanted} does not identify one revision whose rollout completed; see {CommandCatalogue.ConfigHistory}");
}

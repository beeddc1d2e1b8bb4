using Google.Protobuf;
using Weir.Node.Migrations;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Watch.Alerting.State;

/// <summary>Owns the alerts, silences and counts. Callers get copies, and make changes only through its methods, which
/// do no I/O. On a writer that does not evaluate, it holds a replica. Thread-safe.</summary>
internal sealed class AlertState
{
    /// <summary>How often changes that are not urgent are saved. If the evaluator is killed, it loses the counts that
    /// it has received since the last save. A killed host loses the counts of one report interval, which is at most 10
    /// s.</summary>
    private const long SaveEveryMs = 4000;

    private readonly Lock _gate = new();
    private readonly ClockSetback _clock;
    private readonly string _self;
    private volatile AlertSettings _settings = AlertSettings.None;
    private volatile bool _isEvaluating;
    private AlertMemory _memory;
    private RuleSet? _rules;

    /// <summary>Null until this node has evaluated, and again after it has stopped evaluating or the clock has
    /// stepped.</summary>
    private AlertEvaluator? _evaluator;

    private bool _hasNews;
    private long _savedAt;

    /// <param name="self">The id of this node.</param>
    public AlertState(AlertSnapshot stored, string self, TimeProvider time)
    {
        _memory = new AlertMemory(stored);
        _memory.Kinds.Merge(stored.Kinds?.Recent ?? []);
        _self = self;
        _clock = new ClockSetback(time);
        // A save time in the future means that the clock was set back. A clock that was set forward looks like a
        // downtime.
        var now = ReadClock();
        var skewMs = CountCollector.GetSkewMs(_memory.SavedAt, now);
        if (skewMs < 0) _memory.Shift(skewMs);
        AlertSnapshots.Upgrade(stored, now);
    }

    /// <summary>Wakes the loop that evaluates and saves.</summary>
    public Signal Wake { get; } = new();

    public AlertSettings Settings => _settings;

    public bool IsEvaluating => _isEvaluating;

    /// <inheritdoc cref="KindMemory.Generation"/>
    public long KindsGeneration
    {
        get
        {
            lock (_gate) return _memory.Kinds.Generation;
        }
    }

    /// <returns>The counters of all rules that run.</returns>
    public CounterList Configure(AlertSettings settings)
    {
        lock (_gate)
        {
            _settings = settings;
            return GetRules(ReadClock()).GetList([]);
        }
    }

    /// <inheritdoc cref="NotificationSchedule.NoteReload"/>
    public void NoteReload()
    {
        lock (_gate) _evaluator?.Schedule.NoteReload();
        Wake.Set();
    }

    public void StartTerm()
    {
        lock (_gate) _isEvaluating = true;
    }

    public void EndTerm()
    {
        lock (_gate) (_isEvaluating, _evaluator) = (false, null);
    }

    /// <summary>Runs one evaluation round.</summary>
    public RoundOutput Evaluate(LogDestinations destinations, RoundInput input)
    {
        lock (_gate)
        {
            var now = ReadClock();
            var round = new EvaluationRound(GetRules(now), destinations, now);
            return (_evaluator ??= new AlertEvaluator(_memory, _self, round)).Run(round, input);
        }
    }

    /// <inheritdoc cref="HostAlerts"/>
    public void JudgeHosts(Dictionary<string, CheckedNode> nodes, Func<string, bool> isExpected)
    {
        lock (_gate)
        {
            var now = ReadClock();
            new HostAlerts(_memory, _settings, nodes, isExpected, now).Update();
        }
    }

    /// <returns>How long the next evaluation can wait if nothing is reported; zero if there is work to do.</returns>
    public TimeSpan GetRest(TimeSpan longest)
    {
        lock (_gate)
        {
            if (_memory.Changes > SaveUrgency.None || _evaluator?.IsBusy != false) return TimeSpan.Zero;
            var hasResults = !_memory.Counts.IsEmpty || _memory.Snapshot.Active.Count > 0;
            return (_rules?.Rules ?? []).Where(rule => !rule.IsNew && (hasResults || rule.Expression.DetectsAbsence))
                .Select(rule => TimeSpan.FromMilliseconds(RuleEvaluator.GetIntervalMs(rule))).Append(longest).Min();
        }
    }

    /// <inheritdoc cref="NotificationSchedule.FindDue"/>
    public DueMessage? FindDue(AlertReceiver receiver, int skipped = 0)
    {
        lock (_gate)
        {
            var now = ReadClock();
            return _evaluator?.Schedule.FindDue(receiver, now, skipped);
        }
    }

    /// <summary>Records that a receiver has accepted a message, or has rejected one with a single update.</summary>
    /// <param name="rejection">Null if the receiver accepted the message.</param>
    public void NoteAnswer(AlertReceiver receiver, DueMessage message, Fault? rejection = null)
    {
        lock (_gate)
        {
            var now = ReadClock();
            var schedule = _evaluator?.Schedule ?? new NotificationSchedule(_memory);
            if (rejection is null) schedule.Confirm(receiver, message, now);
            else schedule.SetAside(receiver, message, rejection, now);
        }
    }

    public AlertListing List()
    {
        lock (_gate)
        {
            var now = ReadClock();
            var snapshot = _memory.Snapshot;
            var ofKinds = GetRules(now).Rules.FindAll(rule => rule.IsNew);
            return new AlertListing(
                [.. snapshot.Active.Values.Select(alert => alert.Clone())],
                [.. snapshot.Resolved.Where(alert => !alert.IsSuperseded).Select(alert => alert.Clone())],
                snapshot.Silences.ToDictionary(one => one.Key, one => one.Value.Clone()),
                [.. snapshot.Nodes.Values.Where(node => NodeRoster.IsMissing(node, now)).Select(node => node.Clone())])
            {
                HasSeveralTenants = _memory.HasSeveralTenants,
                WithheldKinds = snapshot.Kinds?.Budgets.Values.Sum(budget => (long)budget.Withheld) ?? 0,
                Events = [.. snapshot.Events.Select(alert => alert.Clone())],
                Learning = [.. ofKinds
                    .Select(rule => (rule.Name, Until: NewErrors.FindLearningEnd(snapshot.Kinds, rule.Id, now) ?? 0))
                    .Where(one => one.Until > 0)],
            };
        }
    }

    public List<RunningRule> ListRules(LogDestinations destinations)
    {
        lock (_gate)
        {
            var now = ReadClock();
            return RunningRule.List(new EvaluationRound(GetRules(now), destinations, now), _memory);
        }
    }

    /// <returns>The number of firing alerts by name and tenant; none unless this node evaluates.</returns>
    public Dictionary<(string Name, string Tenant), int> CountFiring()
    {
        lock (_gate)
        {
            return _memory.Snapshot.Active.Values.Where(alert => _isEvaluating && alert.FiredAt > 0)
                .CountBy(alert => (alert.Name, alert.Tenant)).ToDictionary();
        }
    }

    /// <summary>Adds a silence, unless one with the same labels lasts about as long or longer. A shorter one is
    /// replaced, because replication can only bring the end of a silence forward.</summary>
    /// <returns>The silence that applies; null at the limit of silences.</returns>
    public (string Id, SilenceRecord Silence)? AddOrExtendSilence(string id, SilenceRecord silence)
    {
        lock (_gate)
        {
            var (knownId, known) = _memory.Snapshot.Silences.FirstOrDefault(
                other => other.Value.EndsAt > silence.StartsAt && other.Value.Matchers.Equals(silence.Matchers));
            if (known?.EndsAt + AlertLimits.SameSilenceMs >= silence.EndsAt) return (knownId, known!.Clone());
            if (!TryAddSilence(id, silence)) return null;
            if (known is not null) EndSilence(knownId, silence.StartsAt);
            return (id, silence);
        }
    }

    /// <returns>False at the limit of silences.</returns>
    public bool TryAddSilence(string id, SilenceRecord silence)
    {
        lock (_gate)
        {
            var silences = _memory.Snapshot.Silences;
            if (silences.Count >= AlertLimits.SilencesMax)
            {
                var (oldest, ended) = silences.MinBy(one => one.Value.EndsAt);
                if (ended.EndsAt > silence.StartsAt) return false;
                silences.Remove(oldest);
            }

            silences[id] = silence.Clone();
            NoteSilence();
            return true;
        }
    }

    /// <returns>Null if no silence has this id.</returns>
    public SilenceRecord? EndSilence(string id, long now)
    {
        lock (_gate)
        {
            if (!_memory.Snapshot.Silences.TryGetValue(id, out var silence)) return null;
            silence.EndsAt = Math.Min(silence.EndsAt, now);
            NoteSilence();
            return silence.Clone();
        }
    }

    /// <returns>Whether a silence or an alert that the evaluator lacks has appeared since the last call.</returns>
    public bool TakeNews()
    {
        lock (_gate)
        {
            var hasNews = _hasNews;
            _hasNews = false;
            return hasNews;
        }
    }

    /// <param name="isLast">This node is about to stop evaluating. The snapshot is saved at once, so that its successor
    /// knows until when it was observing.</param>
    /// <param name="hasFailed">The last save has failed.</param>
    /// <returns>The snapshot if it is time to save it; otherwise null.</returns>
    public byte[]? TakeChanges(bool isLast = false, bool hasFailed = false)
    {
        lock (_gate)
        {
            var now = ReadClock();
            var snapshot = _memory.Snapshot;
            if (hasFailed || (isLast && snapshot.Counters.Count + snapshot.Active.Count > 0)) _memory.NoteChange();
            var isDue = isLast || _memory.Changes == SaveUrgency.Now || Math.Abs(now - _savedAt) >= SaveEveryMs;
            if (_memory.Changes == SaveUrgency.None || !isDue) return null;
            _memory.Changes = SaveUrgency.None;
            _savedAt = now;
            if (_isEvaluating) NoteSave(now);
            foreach (var (id, _) in snapshot.Silences.Where(one => one.Value.KeptUntil < now).ToList())
                snapshot.Silences.Remove(id);
            return _memory.Serialize();
        }
    }

    public byte[] Serialize()
    {
        lock (_gate) return _memory.Serialize();
    }

    /// <returns>The serialized kinds of errors if they need saving; otherwise null. Save them before the
    /// snapshot.</returns>
    public byte[]? TakeKinds(bool hasFailed = false)
    {
        lock (_gate)
        {
            if (!_memory.Kinds.IsUnsaved && !hasFailed) return null;
            _memory.Kinds.IsUnsaved = false;
            return SerializeKinds();
        }
    }

    public byte[] SerializeKinds()
    {
        lock (_gate) return _memory.Kinds.Write().ToByteArray();
    }

    /// <param name="isSaved">True if the kinds come from this node's file, and false if they come from another
    /// writer.</param>
    public void MergeKinds(StoredKinds other, bool isSaved)
    {
        // ignore a format that this version does not know; the kinds are learned again
        if (other.Format > KindMemory.Format) return;
        lock (_gate)
        {
            var kinds = _memory.Kinds;
            kinds.Merge(other.Services);
            kinds.Expire(other.Generation);
            kinds.Generation = Math.Max(kinds.Generation, other.Generation);
            kinds.IsUnsaved |= !isSaved;
        }

        if (!isSaved) Wake.Set();
    }

    /// <summary>Merges the alerts and silences of another writer. A writer that does not evaluate also takes everything
    /// else, such as counts and rules, from the other state if that is newer or comes from the evaluator.</summary>
    /// <param name="sentAt">The time by the other writer's clock; 0 if it was not sent.</param>
    public void Merge(AlertSnapshot other, bool isFromEvaluator, long sentAt)
    {
        lock (_gate)
        {
            var now = ReadClock();
            var own = _memory;
            var received = new AlertMemory(other) { Kinds = own.Kinds };
            var skewMs = CountCollector.GetSkewMs(sentAt, now);
            if (skewMs != 0) received.Shift(skewMs);
            own.Kinds.Merge(other.Kinds?.Recent ?? []);

            var openHere = AlertMerge.DescribeOpen(own.Snapshot);
            var openThere = AlertMerge.DescribeOpen(other);
            var savedAt = own.Snapshot.SavedAt;
            var isReplaced = !_isEvaluating && (isFromEvaluator ? other.SavedAt != savedAt : other.SavedAt > savedAt);
            if (isReplaced)
            {
                _memory = received;
                _rules = null;
            }

            var source = isReplaced ? own : received;
            var hasNewSilence = MergeSilences(_memory.Snapshot, source.Snapshot);
            new AlertMerge(_memory, source, _isEvaluating, now).Run();
            var open = AlertMerge.DescribeOpen(_memory.Snapshot);
            _hasNews |= isFromEvaluator && !_isEvaluating && !open.SetEquals(openThere);
            if (!isReplaced && !hasNewSilence && open.SetEquals(openHere)) return;
            _memory.NoteChange(SaveUrgency.Now);
        }

        Wake.Set();
    }

    /// <returns>Whether a silence was added or ended.</returns>
    private static bool MergeSilences(AlertSnapshot target, AlertSnapshot source)
    {
        var news = source.Silences.Where(one =>
            !target.Silences.TryGetValue(one.Key, out var known) || one.Value.EndsAt < known.EndsAt).ToList();
        foreach (var (id, silence) in news) target.Silences[id] = silence;
        return news.Count > 0;
    }

    private void NoteSilence()
    {
        _hasNews = true;
        _memory.NoteChange(SaveUrgency.Now);
        Wake.Set();
    }

    private void NoteSave(long now)
    {
        var snapshot = _memory.Snapshot;
        snapshot.SavedAt = Math.Max(now, snapshot.SavedAt + 1);
        snapshot.SavedAheadMs = snapshot.SavedAt - now;
        snapshot.ClosedSavedAt = snapshot.SavedAt;
    }

    private RuleSet GetRules(long now) => _rules?.IsCurrent(_settings, now) == true
        ? _rules : _rules = new RuleSet(_settings, _memory.Snapshot, now);

    /// <summary>Reads the clock. After a clock step, it shifts the stored times so that everything keeps its age, and
    /// discards the <see cref="AlertEvaluator"/>. It also updates the time of the last save, so that the next
    /// <see cref="AlertEvaluator"/> does not assume a downtime.</summary>
    private long ReadClock()
    {
        var now = _clock.Read(out var stepMs);
        if (stepMs == 0) return now;
        _memory.Shift(stepMs);
        if (_evaluator is not null) NoteSave(now);
        if (_memory.Snapshot.SavedAt > 0) _memory.NoteChange(SaveUrgency.Now);
        _evaluator = null;
        _rules = null;
        return now;
    }
}

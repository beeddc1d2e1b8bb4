using System.Collections.Concurrent;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using HostRecord = Weir.Protocol.Cluster.ClusterDecision.Types.HostEnrolled;

namespace Weir.Routing.Cluster.Writers;

// Not split: the status of a host follows from its record and from the writers that are expected, under one lock.
/// <summary>The status of every enrolled host. Changes of status are cluster decisions, so every writer stores them.
/// While a host keeps running, its reports are not stored, except for the amount of overdue data and the Kubernetes
/// clusters that it watches. A host that is reporting to this writer is alive, whatever its record says.
/// Thread-safe.</summary>
internal sealed class HostInventory : IHostInventory
{
    /// <summary>How long the record of a retired host is kept: the life of its certificate, plus a month for wrong
    /// clocks.</summary>
    public static readonly TimeSpan RetiredRecordLife = TimeSpan.FromDays(395);

    private readonly Decisions _decisions;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();

    /// <summary>Ids of the hosts that are alive, stopped or missing. This index avoids scanning years of retired
    /// hosts.</summary>
    private readonly ConcurrentDictionary<string, bool> _current = new(StringComparer.Ordinal);

    /// <summary>The writers that have started and have not stopped cleanly: their names, by id.</summary>
    private readonly ConcurrentDictionary<string, string> _expectedWriters = new(StringComparer.Ordinal);

    /// <summary>When each expected writer last reconnected after an absence.</summary>
    private readonly ConcurrentDictionary<string, long> _returnedAt = new(StringComparer.Ordinal);

    /// <summary>Ids of the writers that are not forgotten.</summary>
    private readonly ConcurrentDictionary<string, bool> _writers = new(StringComparer.Ordinal);

    private volatile Members? _members;
    private long _readyAt; // when this writer began to accept hosts; 0 before that

    /// <param name="decisions">Must still be empty.</param>
    public HostInventory(Decisions decisions, TimeProvider time)
    {
        (_decisions, _time) = (decisions, time);
        Ledgers = new StoredLedgers(decisions);
        Rejected = new RejectedHosts(decisions, time);
        Watchers = new ClusterWatchers(decisions);
        decisions.Expired += record => _current.TryRemove(record.Enrolled.Id, out _);
        decisions.Changed += decision =>
        {
            if (decision.Writer is { } writer) NoteWriter(_decisions.Find($"writer/{writer.Id}")!.Writer);
            if ((decision.Enrolled?.Id ?? decision.Revoked?.Id) is not { } id) return;
            var status = FindRecord(id)?.Status ?? HostStatus.Retired;
            if (status is HostStatus.Unknown or HostStatus.Retired) _current.TryRemove(id, out _);
            else _current[id] = true;
            if (status == HostStatus.Retired) _members?.Dismiss(id);
            // Apply what the host has already reported: its enrolment can arrive late from another writer.
            var heard = _members?.Find(id);
            if (status == HostStatus.Unknown && heard is not null) Record(heard, heard.LastGoodbye);
        };
    }

    public RejectedHosts Rejected { get; }

    public ClusterWatchers Watchers { get; }

    public StoredLedgers Ledgers { get; }

    /// <summary>Returns the address of another process with this writer's id; null if there is none.</summary>
    public Func<string?> FindCopy { get; init; } = () => null;

    public bool IsLoaded => Volatile.Read(ref _readyAt) != 0;

    /// <summary>The hosts that have reported at some time and are not retired.</summary>
    public IEnumerable<InventoryHost> Current => DescribeHosts(_current.Keys);

    /// <summary>All enrolments and revocations that have not expired.</summary>
    public IEnumerable<ClusterDecision> Records =>
        _decisions.All.Where(record => record is not { Enrolled: null, Revoked: null } && !IsExpired(record));

    /// <summary>Whether hosts have had enough time to reconnect since this writer started.</summary>
    private bool HasHeardAll => Volatile.Read(ref _readyAt) is var at and not 0
        && _time.GetElapsedTime(at) >= MembershipLimits.HeardAgainWithin;

    public static string GetName(HostStatus status) => status.ToString().ToLowerInvariant();

    /// <summary>Whether a search would miss lines of a node that stops now.</summary>
    public static bool HasLines(Member node) => node.State.HasStore || node.State.Spool?.DeadLetters > 0
        || BacklogReports.SumLeft(node with { Condition = MemberCondition.Left }) > 0;

    public void Follow(Members members)
    {
        _members = members;
        members.Inventory = this;
    }

    /// <summary>Marks the inventory as loaded. Call it when the writer has the cluster's decisions and accepts
    /// hosts.</summary>
    public void NoteReady()
    {
        Volatile.Write(ref _readyAt, _time.GetTimestamp());
        // Record the hosts whose states other writers have forwarded meanwhile.
        foreach (var member in _members?.All ?? [])
            if (member is { IsWriter: false, IsLive: true }) Record(member);
    }

    public IEnumerable<InventoryHost> ListNodes() => Current.Concat(_writers.Keys.Select(DescribeWriter));

    public IEnumerable<InventoryHost> ListNodesExcept(IReadOnlySet<string> hosts) =>
        DescribeHosts(_current.Keys.Where(id => !hosts.Contains(id))).Concat(_writers.Keys.Select(DescribeWriter));

    public IEnumerable<LostWatcher> ListLostWatchers() => Watchers.ListLost(Describe);

    public bool IsUnreachable(string writer)
    {
        if (!_expectedWriters.ContainsKey(writer)) return false;
        var condition = _members?.Find(writer)?.Condition;
        if (condition != MemberCondition.Alive) return condition != MemberCondition.Left;
        return _returnedAt.TryGetValue(writer, out var at)
            && _time.GetElapsedTime(at) < MembershipLimits.HeardAgainWithin;
    }

    public string? FindWriterAddress(string id) => _decisions.Find($"writer/{id}")?.Writer.Address;

    public bool IsRetired(string id) => _decisions.Find($"host/{id}") is { } decision
        ? Describe(decision).Status == HostStatus.Retired
        : _decisions.Find($"writer/{id}")?.Writer.IsForgotten == true;

    /// <summary>Whether a record is older than <see cref="RetiredRecordLife"/>, and its host is retired or has never
    /// reported. <see cref="Records"/> omits such a record.</summary>
    public bool IsExpired(ClusterDecision record)
    {
        // Round the cutoff to a whole day, so that each group of hosts gets at most one expiry decision a day.
        var limit = new DateTimeOffset((_time.GetUtcNow() - RetiredRecordLife).UtcDateTime.Date);
        if (record.Enrolled is null || record.AtMs >= limit.ToUnixTimeMilliseconds()) return false;
        return record.Enrolled.Status == HostStatus.Unknown || Describe(record).Status == HostStatus.Retired;
    }

    public IEnumerable<DepartedLedger> ReadLedgers(DateTimeOffset since, bool needsTenants = false)
    {
        foreach (var record in Ledgers.LatestFirst.TakeWhile(record => StoredLedgers.HasRunSince(record, since)))
        {
            var summary = StoredLedgers.Decode(record, since, needsTenants);
            if (summary is not null) yield return new DepartedLedger(Describe(record), summary);
        }
    }

    public IEnumerable<InventoryHost> ListDeparted(DateTimeOffset since)
    {
        var sinceMs = since.ToUnixTimeMilliseconds();
        // Include ephemeral hosts that enrolled but never reported: they may have read lines all the same.
        var hosts = Records.Where(record => StoredLedgers.HasRunSince(record, since) || (record.AtMs >= sinceMs
            && record.Enrolled is { Status: HostStatus.Unknown, Lifetime: HostLifetime.Ephemeral }));
        var writers = _writers.Keys.Where(id => _decisions.Find($"writer/{id}")!.Writer.LastLinesAtMs >= sinceMs);
        return hosts.Select(Describe).Concat(writers.Select(DescribeWriter))
            .Where(node => node.Status != HostStatus.Alive);
    }

    /// <summary>The hosts that are expected to connect, and have not reported a certificate of the new key.</summary>
    public IEnumerable<InventoryHost> FindWithoutKey(string fingerprint, DateTimeOffset rotatedAt) => Records
        .Where(one => one.Enrolled is { } host
            && (_members?.Find(host.Id)?.State.KeyFingerprint ?? host.KeyFingerprint) != fingerprint
            && (host.Status != HostStatus.Unknown
                || (host.Lifetime == HostLifetime.Permanent && one.AtMs <= rotatedAt.ToUnixTimeMilliseconds())))
        .Select(Describe).Where(host => host.Status != HostStatus.Retired).OrderBy(host => (host.Name, host.Id));

    /// <param name="decision">An enrolment or a revocation.</param>
    public InventoryHost Describe(ClusterDecision decision)
    {
        if (decision.Enrolled is not { } record)
            return new(decision.Revoked.Id, decision.Revoked.Name, HostStatus.Retired, null, 0);
        return DescribeStatus(record) with
        {
            JoinedAt = DateTimeOffset.FromUnixTimeMilliseconds(
                record.JoinedAtMs > 0 ? record.JoinedAtMs : decision.AtMs),
            AbsentFrom = DateTimeOffset.FromUnixTimeMilliseconds(record.AbsentFromMs),
            AbsentUntil = DateTimeOffset.FromUnixTimeMilliseconds(record.AbsentUntilMs),
        };
    }

    private InventoryHost DescribeStatus(HostRecord record)
    {
        var member = _members?.Find(record.Id);
        if (member is { IsLive: true } live)
        {
            var seenAt = live.LastSeen + live.Age;
            return new(record.Id, record.Name, HostStatus.Alive, seenAt, BacklogReports.SumLeft(live));
        }

        DateTimeOffset? seen =
            record.LastSeenMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(record.LastSeenMs) : null;
        var isLowerBound = member is null && record.Status == HostStatus.Alive;
        if (FindLostWriter(record, member) is { } writer)
        {
            var backlog = member is null ? record.BacklogBytes : BacklogReports.SumLeft(member);
            return new(record.Id, record.Name, HostStatus.Unknown, member?.LastSeen ?? seen, backlog)
            {
                LostWriter = writer, IsBehindCopy = FindCopy() is not null, Tenants = record.GrantedTenants,
                IsLowerBound = isLowerBound,
            };
        }

        // If the record says Alive, the host departed while no writer was there to record that.
        var status = record.Status != HostStatus.Alive ? record.Status
            : HasHeardAll ? HostStatus.Missing : HostStatus.Unknown;
        if (IsRetiring(record, status)) status = HostStatus.Retired;
        else if (status != HostStatus.Retired && Rejected.Contains(record.Id)) status = HostStatus.Rejected;
        return new(record.Id, record.Name, status, seen, record.BacklogBytes)
        {
            Remainder = record.Remainder, HasStore = record.HasHasStore ? record.HasStore : null,
            Services = record.ServicesSeenMs == record.LastSeenMs ? record.Services : null,
            Tenants = record.GrantedTenants, IsLowerBound = isLowerBound, StartError = FindStartError(record),
        };
    }

    /// <summary>Records an enrolment. A host that joins again keeps its status.</summary>
    public void Enrol(Caller host)
    {
        lock (_gate)
        {
            var record = FindRecord(host.Id)?.Clone() ?? new HostRecord { Id = host.Id };
            record.WasPermanent |= record.Lifetime == HostLifetime.Permanent && host.Lifetime != record.Lifetime;
            (record.Name, record.Lifetime, record.JoinedAtMs) = (host.Name, host.Lifetime, 0);
            _decisions.Decide(new ClusterDecision { Enrolled = record });
        }
    }

    public void Record(Member member, Goodbye? last = null)
    {
        if (member.IsLive) Rejected.Remove(member.Id);
        if (member is { IsLive: true, IsWriter: true }) _returnedAt[member.Id] = _time.GetTimestamp();
        lock (_gate)
        {
            if (_decisions.Find($"host/{member.Id}") is not { Enrolled: { } before } decision)
            {
                // No enrolment: this is a writer, a revoked host, or a host whose enrolment has not arrived yet.
                var isForgotten = _decisions.Find($"writer/{member.Id}") is { Writer.IsForgotten: true };
                if (isForgotten || _decisions.IsRevoked(member.Id)) _members?.Dismiss(member.Id);
                return;
            }

            var status = member.IsLive ? HostStatus.Alive
                : member.Condition == MemberCondition.Left ? HostStatus.Stopped : HostStatus.Missing;
            var reported = member.IsLive ? BacklogReports.SumOverdue(member.State) : BacklogReports.SumLeft(member);
            var record = new HostRecord(before)
            {
                Status = status, StartedAtMs = member.StartedAt.ToUnixTimeMilliseconds(),
                LastSeenMs = member.LastSeen.ToUnixTimeMilliseconds(), KeyFingerprint = member.State.KeyFingerprint,
                Version = FaultText.Cut(member.State.Version, MembershipLimits.IdLengthMax),
                BacklogBytes = Math.Max(last?.BacklogBytes ?? reported, 0),
                Ledger = member.IsLive ? ByteString.Empty : Check(last?.Ledger ?? member.State.Ledger),
                Remainder = HostRemainders.Find(member.State, last), GoneByMs = 0,
            };
            var wasAbsent = before.Status is HostStatus.Stopped or HostStatus.Missing
                && record.StartedAtMs - before.LastSeenMs >= TimeSpan.MillisecondsPerHour;
            if (wasAbsent)
            {
                record.AbsentFromMs = before.LastSeenMs;
                record.AbsentUntilMs = record.StartedAtMs;
            }

            var hasTenantLedger = last is not null && LedgerSummary.DecodeByTenant(last.TenantLedger) is not null;
            record.TenantLedger = hasTenantLedger ? last!.TenantLedger : ByteString.Empty;
            record.TenantLedgerRunMs = hasTenantLedger ? record.StartedAtMs : 0;
            record.Services = member.IsLive ? null : ServiceDigests.Find(member);
            record.ServicesSeenMs = record.Services is null ? 0 : record.LastSeenMs;
            record.Watch = ClusterWatchers.Update(before.Watch, member);
            record.ClearHasStore();
            if (member.State.HasHasStore) record.HasStore = member.State.HasStore;
            record.GrantedTenants.Clear();
            record.GrantedTenants.Add(member.State.GrantedTenants);
            record.StartFailure = member.IsLive ? null : StartFailures.FindAtDeparture(record, last, _time.GetUtcNow());
            if (IsRetiring(record, status)) record.Status = HostStatus.Retired;
            if (IsNews(record, before, isLastWord: last is not null)) Decide(record, decision);
            else if (before.Status is HostStatus.Stopped or HostStatus.Retired) _members?.Dismiss(member.Id);
        }
    }

    /// <summary>Records that a host has exited at startup because of a configuration error.</summary>
    public void RecordFailedStart(string id, string error)
    {
        lock (_gate)
        {
            var decision = _decisions.Find($"host/{id}");
            if (decision?.Enrolled is null) return;
            var record = StartFailures.Update(decision.Enrolled, error, _time.GetUtcNow());
            if (record is not null) Decide(record, decision);
        }
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            await Task.Delay(BacklogReports.StoreEvery, _time, cancel);
            RecordBacklogs();
            RecordWatchers();
        }
    }

    public void RecordWatchers()
    {
        var running = (_members?.All ?? []).Where(member => member.IsLive).ToList();
        lock (_gate) Watchers.Record(running);
    }

    /// <summary>Updates the records of the running hosts whose overdue data has appeared, changed or cleared.</summary>
    public void RecordBacklogs()
    {
        foreach (var member in _members?.All ?? [])
        {
            if (member.Condition != MemberCondition.Alive) continue;
            lock (_gate)
            {
                var updated = BacklogReports.Update(_decisions.Find($"host/{member.Id}"), member);
                if (updated is not null) _decisions.Merge(updated);
            }
        }
    }

    /// <summary>Retires a host, which acknowledges the loss of its backlog. If the host returns, it is listed
    /// again.</summary>
    /// <returns>Null if the host has no record, or is revoked and so already retired.</returns>
    public ClusterDecision? Forget(string id)
    {
        lock (_gate)
        {
            return _decisions.Find($"host/{id}") is { Enrolled: { } before } decision
                ? Decide(new HostRecord(before) { Status = HostStatus.Retired, Watch = null }, decision) : null;
        }
    }

    /// <summary>Revokes a host. The revocation replaces its record, and so takes over its ledger totals.</summary>
    public void Revoke(string id, string name)
    {
        lock (_gate)
        {
            var record = _decisions.Find($"host/{id}");
            var running = _members?.Find(id);
            var revoked = new ClusterDecision.Types.HostRevoked
            {
                Id = id, Name = name, Ledger = StoredLedgers.GetLedger(record),
                TenantLedger = StoredLedgers.GetTenantLedger(record),
            };
            if (revoked.Ledger.IsEmpty && running is not null) revoked.Ledger = Check(running.State.Ledger);
            if (record is not null && record.Enrolled?.Status != HostStatus.Alive)
                revoked.LastSeenMs = StoredLedgers.GetDepartureMs(record);
            _decisions.Decide(new ClusterDecision { Revoked = revoked });
            Ledgers.Trim();
        }
    }

    private static ByteString Check(ByteString ledger) =>
        LedgerSummary.Decode(ledger) is null ? ByteString.Empty : ledger;

    /// <summary>Whether a host's new record should be stored. Every writer sees a host come and go, but only the first
    /// has to record it, and one that missed the goodbye must not contradict one that heard it.</summary>
    private static bool IsNews(HostRecord record, HostRecord before, bool isLastWord)
    {
        if (record.StartedAtMs != before.StartedAtMs)
            return record.Status == HostStatus.Alive || record.StartedAtMs > before.StartedAtMs;
        // The stored record can lack these fields, or have other values.
        var isMoreComplete = record.HasHasStore != before.HasHasStore || record.Version != before.Version
            || !record.GrantedTenants.Equals(before.GrantedTenants);
        if (isMoreComplete && record.Status == HostStatus.Alive) return true;
        if (isLastWord && record.StartFailure?.Error != before.StartFailure?.Error) return true;
        if (isLastWord)
        {
            return (record.Status, record.BacklogBytes, record.Ledger, record.TenantLedger)
                    != (before.Status, before.BacklogBytes, before.Ledger, before.TenantLedger)
                || !Equals(record.Remainder, before.Remainder);
        }

        return record.Status != before.Status
            && (record.Status == HostStatus.Alive || before.Status is HostStatus.Alive or HostStatus.Unknown
                || (record.Status, before.Status) == (HostStatus.Stopped, HostStatus.Missing));
    }

    /// <summary>Whether a departed host retires automatically: it is not expected back, and left no problem
    /// behind.</summary>
    private bool IsRetiring(HostRecord record, HostStatus status) =>
        status is HostStatus.Stopped or HostStatus.Missing && record is { BacklogBytes: 0, Remainder: null }
        && FindStartError(record) is null
        && record.Lifetime switch
        {
            HostLifetime.Ephemeral => true,
            HostLifetime.Unspecified => _time.GetUtcNow().ToUnixTimeMilliseconds() - record.LastSeenMs
                >= MembershipLimits.ShownAfter.TotalMilliseconds,
            _ => false,
        };

    private string? FindStartError(HostRecord record)
    {
        var failure = StartFailures.Find(record, _time.GetUtcNow());
        if (failure is null) return null;

        // Drop the error if a newer host has this name: a pod without a persistent volume returns with a new id.
        var isReplaced = record.Lifetime != HostLifetime.Permanent
            && _members?.HasRunning(record.Name, startedAfterMs: record.LastSeenMs) == true;
        return isReplaced ? null : failure.Error;
    }

    private ClusterDecision Decide(HostRecord record, ClusterDecision before)
    {
        if (record.JoinedAtMs == 0) record.JoinedAtMs = before.AtMs;
        var decision = _decisions.Decide(new ClusterDecision { Enrolled = record });
        if (record.Status != HostStatus.Alive) Ledgers.Trim();
        return decision;
    }

    /// <returns>The name of an unreachable writer to which the host may still report, or the address of another process
    /// with this writer's id. Null if there is neither.</returns>
    private string? FindLostWriter(HostRecord record, Member? member)
    {
        if (record.Status is HostStatus.Stopped or HostStatus.Retired || Rejected.Contains(record.Id)) return null;
        if (FindCopy() is { } copy) return copy;
        if (member is not null) return _expectedWriters.GetValueOrDefault(member.LostWriter);

        // This writer has never heard the host, so blame an expected writer that it has not heard either.
        if (record.Status != HostStatus.Alive || !HasHeardAll) return null;
        return _expectedWriters.FirstOrDefault(writer => _members?.Find(writer.Key) is null).Value;
    }

    private IEnumerable<InventoryHost> DescribeHosts(IEnumerable<string> ids) =>
        ids.Select(id => _decisions.Find($"host/{id}")).OfType<ClusterDecision>().Select(Describe)
            .Where(host => host.Status != HostStatus.Retired);

    private InventoryHost DescribeWriter(string id)
    {
        var decision = _decisions.Find($"writer/{id}")!;
        var writer = decision.Writer;
        var status = _members?.Find(id)?.Condition switch
        {
            MemberCondition.Alive or MemberCondition.Late => HostStatus.Alive,
            MemberCondition.Left => HostStatus.Stopped,
            null when writer.IsExpected && !HasHeardAll => HostStatus.Unknown,
            _ => writer.IsExpected ? HostStatus.Missing : HostStatus.Stopped,
        };
        DateTimeOffset? stoppedAt = writer.IsExpected ? null : DateTimeOffset.FromUnixTimeMilliseconds(decision.AtMs);
        return new InventoryHost(id, writer.Name, status, stoppedAt, 0)
        {
            IsWriter = true, HasStore = writer.HasHasLines ? writer.HasLines : null,
            Services = writer.IsExpected ? null : writer.Services,
        };
    }

    private void NoteWriter(KnownWriter writer)
    {
        if (writer.IsForgotten) _writers.TryRemove(writer.Id, out _);
        else _writers[writer.Id] = true;
        if (writer.IsExpected) _expectedWriters[writer.Id] = writer.Name;
        else _expectedWriters.TryRemove(writer.Id, out _);
        if (!writer.IsExpected) _returnedAt.TryRemove(writer.Id, out _);
        if (writer.IsForgotten) _members?.Dismiss(writer.Id);
    }

    private HostRecord? FindRecord(string id) => _decisions.Find($"host/{id}")?.Enrolled;
}

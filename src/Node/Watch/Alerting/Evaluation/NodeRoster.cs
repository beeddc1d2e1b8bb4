using Google.Protobuf;
using Weir.Node.Deliver.Store;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Foundation.Compatibility;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Distributes the counters to the nodes, and tracks whose counts are missing and which rules that affects. It
/// changes only the nodes of the snapshot, and lives for one term of the evaluator.</summary>
internal sealed class NodeRoster
{
    /// <summary>Stands for all counters and tenants when it is unknown which ones a node had matched.</summary>
    public const string Everything = "*";

    /// <summary>The target rate of reports from all nodes together, unless a rule with a short window needs
    /// more.</summary>
    private const int ReportsPerSecond = 500;

    /// <summary>The size limit for the lists of counters that are sent to nodes in one round. It is well below the 256
    /// MiB that a writer can queue for another writer.</summary>
    private const int OrderBytesMax = 32 << 20;

    private const int TenantLengthMax = 150;
    private const long AskEveryMs = 5000, GapMsMax = 10_000;

    /// <summary>How long a node that has just started, or was blocked, gets to read its sources before its counts are
    /// trusted.</summary>
    private const long SettleMs = 5000;

    /// <summary>It takes up to this long to notice a broken link, a blocked source or a lag.</summary>
    private const long NoticeMs = 10_000;

    private readonly AlertMemory _memory;
    private readonly string _self;
    private readonly Dictionary<string, Contact> _contacts = [];
    private readonly HashSet<int> _slots;

    /// <summary>For each node, by its slot number: the counters and tenants that its lines have matched, each with the
    /// time at which the last of these lines leaves the counter's window.</summary>
    private readonly Dictionary<int, Dictionary<(string Counter, string Tenant), long>> _matches = [];

    private ILookup<string, CountingNode> _affecting = Array.Empty<CountingNode>().ToLookup(_ => "");
    private List<CountingNode> _absent = [];
    private List<(string Node, CountOrder Order)> _orders = [];
    private int _orderBytes, _freeSlot;

    /// <summary>Creates the roster for a new evaluator. The nodes that were up to date count as missing until they have
    /// reported to it.</summary>
    public NodeRoster(AlertMemory memory, string self, EvaluationRound round)
    {
        _memory = memory;
        _self = self;
        _slots = [.. Nodes.Select(node => node.Slot)];
        foreach (var partition in memory.Counts.Partitions) RecallMatches(partition, round.Rules);
        foreach (var node in Nodes.Where(node => node.Status == CountStatus.Current))
        {
            Change(node, CountStatus.Connecting, Math.Min(memory.SavedAt, round.Now));
            node.StatusSince = round.Now;
        }
    }

    /// <summary>The interval between two reports of a node.</summary>
    public long GapMs { get; private set; }

    /// <summary>Whether a node may still report counts that have left their window.</summary>
    public bool ExpectsLateCounts =>
        _absent.Exists(node => node.Status is CountStatus.Unreachable or CountStatus.Connecting);

    /// <summary>Whether a node is still connecting, so that its status can change merely with time.</summary>
    public bool IsSettling => _absent.Exists(node => node.Status == CountStatus.Connecting);

    private ICollection<CountingNode> Nodes => _memory.Snapshot.Nodes.Values;

    /// <summary>Whether the node's counts are missing. A stopped node is missing only for a while, and then counts as
    /// zero.</summary>
    public static bool IsMissing(CountingNode node, long now) => node.Status != CountStatus.Current
        && (node.Status != CountStatus.Stopped || now - node.StatusSince < AlertLimits.DoubtMsMax);

    public MissingCounts FindMissing(List<LineCounter> counters, string tenant, long now)
    {
        if (counters.Count == 0 || _absent.Count == 0) return MissingCounts.None;
        var affecting = counters.SelectMany(counter => _affecting[GetKey(counter.Id, tenant)])
            .Concat(_affecting[Everything].Where(MaySend)).DistinctBy(node => node.Slot);
        var others = _absent.Where(node => node.Status is CountStatus.Unreachable or CountStatus.Outdated)
            .Where(MaySend);
        return new MissingCounts([.. affecting], others, counters.Max(counter => counter.WindowMs), now);

        bool MaySend(CountingNode node) =>
            node is { IsWriter: false, Tenants.Count: 0 } || node.Tenants.Contains(tenant);
    }

    /// <summary>Whether one of the nodes is just coming back, and is reading or reporting its backlog.</summary>
    public bool HasReturning(ByteString set, long now) => Nodes.Any(node => NodeSet.Contains(set, node.Slot)
        && (node.Status == CountStatus.Connecting
            || (node.Status == CountStatus.Current && now - node.StatusSince < NoticeMs)));

    public List<(string Node, CountOrder Order)> TakeOrders()
    {
        var orders = _orders;
        (_orders, _orderBytes) = ([], 0);
        return orders;
    }

    /// <summary>Requests a report from the nodes that are out of sync, and updates the status of all nodes.</summary>
    public void Review(EvaluationRound round, Roster roster)
    {
        var counters = round.Rules.Counters;
        GapMs = counters.Values.Select(counter => counter.RangeMs / 10).Append(GapMsMax)
            .Append(roster.Heard.Count * 1000L / ReportsPerSecond).Min();
        var statuses = new Dictionary<string, CountStatus>();
        foreach (var member in roster.Heard)
        {
            if (counters.Count == 0)
            {
                if (member is { IsLive: true, State.Alerting.IsCounting: true })
                    _orders.Add((member.Id, new CountOrder { Counters = new(), AsksReport = true }));
            }
            else if (member.IsLive) statuses[member.Id] = Review(round, member);
            else if (member.Condition == MemberCondition.Left) statuses[member.Id] = CountStatus.Stopped;
            else if (member.IsWriter || roster.IsExpected(member.Id)) statuses[member.Id] = CountStatus.Unreachable;
        }

        foreach (var host in counters.Count > 0 ? roster.Awaited : [])
        {
            var status = host.Status == HostStatus.Stopped ? CountStatus.Stopped : CountStatus.Unreachable;
            if (statuses.TryAdd(host.Id, status)) Register(host.Id, host.Name, host.IsWriter, round.Now);
        }

        foreach (var (id, node) in _memory.Snapshot.Nodes.ToList())
        {
            var isListed = statuses.TryGetValue(id, out var status);
            var isExpected = !node.IsWriter && roster.IsExpected(id);
            var isForgotten = !isListed && !isExpected && node is { IsWriter: false, Status: CountStatus.Unreachable };
            SetStatus(id, node, isListed ? status : CountStatus.Stopped, round.Now);
            if (counters.Count == 0 || isForgotten || (!isListed && !isExpected && !IsMissing(node, round.Now)))
                Remove(id, node);
        }

        Index();
    }

    /// <summary>Confirms a report, and sends the current counters if the node's are outdated.</summary>
    /// <returns>The node; null if the report is a repeat, or nothing is counted.</returns>
    public CountingNode? Confirm(EvaluationRound round, Member sender, CountReport report)
    {
        var counters = round.Rules.GetList(sender.State.GrantedTenants);
        var isBehind = report.Digest != counters.Digest;
        var order = new CountOrder { Confirmed = report.Id, GapMs = GapMs, AsksReport = isBehind || report.HasMore };
        // Send the counters if the node's list is outdated and the size limit allows it. Always send an empty list,
        // which tells a new node that it need not keep its first lines for counting.
        if (counters.Specs.Count == 0 || (isBehind && (_orderBytes += counters.CalculateSize()) <= OrderBytesMax))
            order.Counters = counters;
        _orderBytes = Math.Min(_orderBytes, OrderBytesMax);
        _orders.Add((sender.Id, order));
        if (round.Rules.Counters.Count == 0) return null;

        var node = Register(sender.Id, sender.State.Name, sender.IsWriter, round.Now);
        PreviousRelease.AddFlags(node);
        // Detect an upgrade by comparing with all known nodes, because the upgraded host may have a new id.
        bool IsOlder(CountingNode other) => other.KindsRevision < report.KindsRevision;
        if (IsOlder(node) && Nodes.Any(other => other.LastReport != 0 && IsOlder(other))) node.UpgradedAt = round.Now;
        node.KindsRevision = report.KindsRevision;
        var contact = GetContact(sender);
        contact.Digest = report.Digest;
        contact.IsOutdated = report.IsIncomplete;
        contact.AskedAt = round.Now;
        contact.IsBlocked = report.IsBehind;
        contact.ReadCounters = [.. report.ReadCounters.Where(round.Rules.Counters.ContainsKey)];
        if (!order.AsksReport) contact.InStepSince ??= round.Now;
        if (node.LastReport == report.Id) return null;
        node.LastReport = report.Id;
        return node;
    }

    /// <param name="bucket">The latest bucket that has lines of the node.</param>
    public void NoteMatch(CountingNode node, LineCounter counter, string tenant, long bucket)
    {
        if (!_matches.TryGetValue(node.Slot, out var matches)) _matches[node.Slot] = matches = [];
        var until = bucket * counter.BucketMs + counter.WindowMs;
        matches[(counter.Id, tenant)] = Math.Max(until, matches.GetValueOrDefault((counter.Id, tenant)));
        if (node.Status != CountStatus.Current) AddMatched(node, [GetKey(counter.Id, tenant)]);
    }

    /// <returns>False at the limit of tenants.</returns>
    public bool TryAddTenant(ICollection<string> tenants, string tenant)
    {
        if (tenants.Contains(tenant)) return true;
        if (tenants.Count >= AlertLimits.TenantsMax || tenant.Length > TenantLengthMax) return false;
        tenants.Add(tenant);
        _memory.NoteChange();
        return true;
    }

    private static string GetKey(string counter, string tenant) => $"{counter} {tenant}";

    private static void AddMatched(CountingNode node, IEnumerable<string> keys)
    {
        foreach (var key in keys)
            if (!node.Matched.Contains(key)) node.Matched.Add(key);
    }

    /// <summary>Restores the nodes' matches from the stored series, which record their nodes, but not when each node
    /// last matched.</summary>
    private void RecallMatches(CountPartition partition, RuleSet rules)
    {
        if (!rules.Counters.TryGetValue(partition.Counter, out var counter)) return;
        var all = _memory.Counts.Find(partition).ToList();
        var set = all.Aggregate(ByteString.Empty, NodeSet.AddContributors);
        var latest = all.Max(series => series.Buckets.LastOrDefault());
        foreach (var node in Nodes.Where(node => node.Status is CountStatus.Current or CountStatus.Connecting))
            if (NodeSet.Contains(set, node.Slot)) NoteMatch(node, counter, partition.Tenant, latest);
    }

    private CountStatus Review(EvaluationRound round, Member member)
    {
        var node = Register(member.Id, member.State.Name, member.IsWriter, round.Now);
        if (node.Tenants.Count >= AlertLimits.TenantsMax) ForgetIdleTenants(round, member, node);
        foreach (var tenant in round.Destinations.ListTenants(member.State)) TryAddTenant(node.Tenants, tenant);
        _memory.HasTenantNamedFake |= member.State.Lanes.Any(lane => lane.Tenant == StoreRoutes.DefaultTenant);
        if (member.State.Alerting is not { } alerting) return CountStatus.Outdated;

        var contact = GetContact(member);
        var isInStep = contact.InStepSince is not null
            && contact.Digest == round.Rules.GetList(member.State.GrantedTenants).Digest;
        // Request a report if the node is out of sync or reports to another evaluator, as it may after a network
        // partition.
        if ((!isInStep || alerting.Evaluator != _self) && round.Now - contact.AskedAt >= AskEveryMs)
        {
            contact.AskedAt = round.Now;
            _orders.Add((member.Id, new CountOrder { AsksReport = true, GapMs = GapMs }));
        }

        if (contact.IsOutdated) return CountStatus.Outdated;
        if (!isInStep) return CountStatus.Connecting;
        if (!contact.IsBlocked)
            return round.Now - contact.InStepSince >= SettleMs ? CountStatus.Current : CountStatus.Connecting;
        contact.InStepSince = round.Now;
        return CountStatus.Blocked;
    }

    /// <summary>Removes the node's tenants that have no lanes and no counts, so that short-lived tenants do not use up
    /// its limit.</summary>
    private void ForgetIdleTenants(EvaluationRound round, Member member, CountingNode node)
    {
        var active = node.Tenants.Intersect(round.Destinations.ListTenants(member.State)
            .Concat(_memory.Counts.Partitions.Select(partition => partition.Tenant))).ToList();
        node.Tenants.Clear();
        node.Tenants.Add(active);
    }

    private void SetStatus(string id, CountingNode node, CountStatus status, long now)
    {
        if (status is CountStatus.Unreachable or CountStatus.Stopped) _contacts.Remove(id);
        if (node.Status != status)
        {
            Change(node, status, status is CountStatus.Stopped or CountStatus.Connecting ? now : now - NoticeMs);
            node.StatusSince = now;
        }

        if (!_matches.TryGetValue(node.Slot, out var matches)) return;
        foreach (var (key, until) in matches)
            if (until < now - NoticeMs) matches.Remove(key);
    }

    /// <param name="since">The time from which the node's counts may be missing.</param>
    private void Change(CountingNode node, CountStatus status, long since)
    {
        node.Status = status;
        _memory.NoteChange();
        if (status == CountStatus.Current) node.Matched.Clear();
        else if (status == CountStatus.Outdated) AddMatched(node, [Everything]);
        else if (_matches.TryGetValue(node.Slot, out var matches))
        {
            AddMatched(node, matches.Where(one => one.Value > since)
                .Select(one => GetKey(one.Key.Counter, one.Key.Tenant)));
        }
    }

    /// <summary>Lists the nodes whose counts are not current, and records for each counter the nodes that have matched
    /// it. A node whose reading is blocked is left out for a counter whose sources it still reads, because its count
    /// for that counter is complete.</summary>
    private void Index()
    {
        _absent = [.. Nodes.Where(node => node.Status != CountStatus.Current)];
        _affecting = (
            from one in _memory.Snapshot.Nodes
            let contact = one.Value.Status == CountStatus.Blocked ? _contacts.GetValueOrDefault(one.Key) : null
            from key in one.Value.Matched
            where contact?.ReadCounters.Contains(key.Split(' ')[0]) != true
            select (Key: key, Node: one.Value)).ToLookup(one => one.Key, one => one.Node);
    }

    private CountingNode Register(string id, string name, bool isWriter, long now)
    {
        if (_memory.Snapshot.Nodes.TryGetValue(id, out var known)) return known;
        while (!_slots.Add(_freeSlot)) _freeSlot++;
        return _memory.Snapshot.Nodes[id] =
            new CountingNode { Slot = _freeSlot, Name = name, IsWriter = isWriter, StatusSince = now };
    }

    private void Remove(string id, CountingNode node)
    {
        _memory.Snapshot.Nodes.Remove(id);
        _contacts.Remove(id);
        _matches.Remove(node.Slot);
        _slots.Remove(node.Slot);
        _freeSlot = Math.Min(_freeSlot, node.Slot);
        _memory.NoteChange();
    }

    private Contact GetContact(Member member) =>
        _contacts.TryGetValue(member.Id, out var known) && known.StartedAt == member.StartedAt
            ? known : _contacts[member.Id] = new Contact(member.StartedAt);

    /// <summary>The state of the exchange with a node since that node started.</summary>
    private sealed record Contact(DateTimeOffset StartedAt)
    {
        public string Digest { get; set; } = "";

        public bool IsOutdated { get; set; }

        /// <summary>Whether the node's sources are blocked.</summary>
        public bool IsBlocked { get; set; }

        public HashSet<string> ReadCounters { get; set; } = [];

        public long AskedAt { get; set; }

        /// <summary>Since when the node has had the current counters, has reported its older counts, and has not been
        /// blocked.</summary>
        public long? InStepSince { get; set; }
    }
}

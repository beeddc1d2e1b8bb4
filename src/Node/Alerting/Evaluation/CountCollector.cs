using Google.Protobuf;
using Weir.Node.Alerting.Rules;
using Weir.Node.Alerting.State;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Alerting.Evaluation;

/// <summary>What one evaluation works with.</summary>
/// <param name="Now">Milliseconds since the epoch.</param>
internal sealed record EvaluationRound(AlertSettings Settings, LogDestinations Destinations, long Now);

/// <summary>Hands the counters to the nodes, adds up their reports, and knows whose counts are missing. It lives as
/// long as this node is the evaluator. Callers hold the state's gate.</summary>
internal sealed class CountCollector(AlertState state, string self)
{
    /// <summary>All nodes together report about this often, unless a short window needs more.</summary>
    private const int ReportsPerSecond = 500;

    /// <summary>Counter lists in one round. A writer's outbox to another writer holds 256 MiB.</summary>
    private const int OrderBytesMax = 32 << 20;

    private const int TenantLengthMax = 150;
    private const long AskEveryMs = 5000, GapMsMax = 10_000;

    /// <summary>A node that has just started needs time to read its sources.</summary>
    private const long SettleMs = 5000;

    private readonly Dictionary<string, Contact> _contacts = [];
    private readonly HashSet<int> _slots = [.. state.Snapshot.Nodes.Values.Select(node => node.Slot)];
    private List<(string Node, CountOrder Order)> _orders = [];
    private HashSet<string>? _incompleteTenants; // null: all
    private int _orderBytes, _freeSlot;

    /// <summary>Between two reports of a node.</summary>
    public long GapMs { get; private set; }

    /// <summary>The nodes whose counts are missing, as a <see cref="NodeSet"/>.</summary>
    public ByteString Missing { get; private set; } = ByteString.Empty;

    /// <summary>A missing host affects only the tenants that it has sent lines for, or all if none is known.</summary>
    public bool IsComplete(string tenant) => _incompleteTenants?.Contains(tenant) == false;

    public List<(string Node, CountOrder Order)> TakeOrders()
    {
        var orders = _orders;
        (_orders, _orderBytes) = ([], 0);
        return orders;
    }

    /// <summary>Asks the nodes that are not in step for a report, and updates the status of all.</summary>
    public void Review(EvaluationRound round, IReadOnlyList<Member> members, IHostInventory? inventory)
    {
        var (nodes, counters) = (state.Snapshot.Nodes, round.Settings.Counters);
        GapMs = counters.Values.Select(counter => counter.RangeMs / 10).Append(GapMsMax)
            .Append(members.Count * 1000L / ReportsPerSecond).Min();
        var expected = new Dictionary<string, CountStatus>();
        foreach (var member in members)
        {
            if (counters.Count == 0)
            {
                if (member is { IsLive: true, State.Alerting.IsCounting: true })
                    _orders.Add((member.Id, new CountOrder { Counters = new(), AsksReport = true }));
            }
            else if (member.IsLive) expected[member.Id] = Review(round, member);
            else if (member is { IsWriter: true, Condition: MemberCondition.Gone })
                expected[member.Id] = CountStatus.Unreachable;
        }

        foreach (var host in counters.Count > 0 ? inventory?.FindAbsent() ?? [] : [])
            if (expected.TryAdd(host.Id, CountStatus.Unreachable)) Register(host.Id, host.Name, host.IsWriter);
        (Missing, _incompleteTenants) = (ByteString.Empty, []);
        foreach (var (id, node) in nodes.ToList())
        {
            if (expected.TryGetValue(id, out var status)) SetStatus(id, node, status);
            else if (counters.Count > 0 && !node.IsWriter && inventory?.IsRetired(id) == false)
                SetStatus(id, node, CountStatus.Unreachable);
            else Remove(id, node);
        }
    }

    /// <summary>Adds a report unless it is a repeat, and confirms it.</summary>
    public void Add(EvaluationRound round, Member sender, CountReport report)
    {
        var counters = round.Settings.CounterList;
        var isBehind = report.Digest != counters.Digest;
        var order = new CountOrder { Confirmed = report.Id, GapMs = GapMs, AsksReport = isBehind || report.HasMore };
        if (isBehind && (_orderBytes += counters.CalculateSize()) <= OrderBytesMax) order.Counters = counters;
        _orderBytes = Math.Min(_orderBytes, OrderBytesMax);
        _orders.Add((sender.Id, order));
        if (counters.Specs.Count == 0) return;

        var (node, contact) = (Register(sender.Id, sender.State.Name, sender.IsWriter), GetContact(sender));
        (contact.Digest, contact.IsOutdated, contact.AskedAt) = (report.Digest, report.IsIncomplete, round.Now);
        if (!order.AsksReport) contact.InStepSince ??= round.Now;
        if (node.LastReport == report.Id) return;
        node.LastReport = report.Id;
        foreach (var series in report.Series) AddSeries(round, sender.State, node, series);
        foreach (var id in report.Overflowed) state.Snapshot.Counters.GetValueOrDefault(id)?.OverflowedAt = round.Now;
        state.NoteChange(isUrgent: false);
    }

    private CountStatus Review(EvaluationRound round, Member member)
    {
        var node = Register(member.Id, member.State.Name, member.IsWriter);
        if (node.Tenants.Count >= AlertLimits.TenantsMax) ForgetIdleTenants(round, member, node);
        foreach (var tenant in round.Destinations.ListTenants(member.State)) TryAddTenant(node.Tenants, tenant);
        if (member.State.Alerting is not { } alerting) return CountStatus.Outdated;

        var contact = GetContact(member);
        var isInStep = contact.InStepSince is not null && contact.Digest == round.Settings.CounterList.Digest;
        // After a network partition, the node may still report to the evaluator of the other side.
        if ((!isInStep || alerting.Evaluator != self) && Math.Abs(round.Now - contact.AskedAt) >= AskEveryMs)
        {
            contact.AskedAt = round.Now;
            _orders.Add((member.Id, new CountOrder { AsksReport = true, GapMs = GapMs }));
        }

        return contact.IsOutdated ? CountStatus.Outdated
            : isInStep && Math.Abs(round.Now - contact.InStepSince!.Value) >= SettleMs ? CountStatus.Current
            : CountStatus.Connecting;
    }

    /// <summary>A host is not trusted: it can only add to the groups of its own tenants.</summary>
    private void AddSeries(EvaluationRound round, NodeState sender, CountingNode node, CountSeries series)
    {
        if (!round.Settings.Counters.TryGetValue(series.Counter, out var counter)) return;
        var (spec, record) = (counter.Spec, state.Snapshot.Counters[counter.Id]);
        var destination = LogDestinations.Resolve(sender, series.Destination);
        var tenant = round.Destinations.ResolveTenant(destination, series.Tenant);
        if (destination != round.Destinations.Choose(spec.Destination)
            || (spec.Tenants.Count > 0 && !spec.Tenants.Contains(tenant))
            || (sender.GrantedTenants.Count > 0 && !sender.GrantedTenants.Contains(tenant))
            || series.Group.Length > CountLimits.GroupLengthMax)
            return;
        var isKnown = TryAddTenant(node.Tenants, tenant);
        if (isKnown) TryAddTenant(record.Tenants, tenant);
        foreach (var (reported, lines, value) in series.Buckets.Zip(series.Lines, series.Values))
        {
            var bucket = counter.IsByArrival ? counter.GetBucket(round.Now) : reported;
            if (lines is <= 0 or > 1L << 40 || !double.IsFinite(value) || (value < 0 && !counter.IsUnwrapped)
                || !counter.IsNeeded(bucket, round.Now))
                continue;
            var partition = new CountPartition(counter.Id, "", tenant);
            if (isKnown && state.Counts.Add(counter, partition, series.Group, bucket, lines, value) is { } sum)
            {
                if (spec.KeepsExample) sum.Example = FaultText.Cut(series.Example, CountLimits.ExampleBytesMax);
                if (round.Now - sum.RotatedAt > counter.RangeMs + counter.OffsetMs)
                    (sum.EarlierNodes, sum.Nodes, sum.RotatedAt) = (sum.Nodes, ByteString.Empty, round.Now);
                (sum.Nodes, sum.Node) = (NodeSet.Add(sum.Nodes, node.Slot), sender.Name);
            }
            else record.OverflowedAt = round.Now;
        }
    }

    /// <summary>Makes room, so that tenants that come and go do not use up the node's limit.</summary>
    private void ForgetIdleTenants(EvaluationRound round, Member member, CountingNode node)
    {
        var active = node.Tenants.Intersect(round.Destinations.ListTenants(member.State)
            .Concat(state.Counts.Partitions.Select(partition => partition.Tenant))).ToList();
        node.Tenants.Clear();
        node.Tenants.Add(active);
    }

    private bool TryAddTenant(ICollection<string> tenants, string tenant)
    {
        if (tenants.Contains(tenant)) return true;
        if (tenants.Count >= AlertLimits.TenantsMax || tenant.Length > TenantLengthMax) return false;
        tenants.Add(tenant);
        state.NoteChange(isUrgent: false);
        return true;
    }

    private void SetStatus(string id, CountingNode node, CountStatus status)
    {
        if (node.Status != status) state.NoteChange(isUrgent: false);
        node.Status = status;
        if (status == CountStatus.Current) return;
        if (status == CountStatus.Unreachable) _contacts.Remove(id);
        Missing = NodeSet.Add(Missing, node.Slot);
        if (node is { IsWriter: false, Tenants.Count: 0 }) _incompleteTenants = null;
        else _incompleteTenants?.UnionWith(node.Tenants);
    }

    private CountingNode Register(string id, string name, bool isWriter)
    {
        if (state.Snapshot.Nodes.TryGetValue(id, out var known)) return known;
        while (!_slots.Add(_freeSlot)) _freeSlot++;
        return state.Snapshot.Nodes[id] = new CountingNode { Slot = _freeSlot, Name = name, IsWriter = isWriter };
    }

    private void Remove(string id, CountingNode node)
    {
        state.Snapshot.Nodes.Remove(id);
        _contacts.Remove(id);
        _slots.Remove(node.Slot);
        _freeSlot = Math.Min(_freeSlot, node.Slot);
        state.NoteChange(isUrgent: false);
    }

    private Contact GetContact(Member member) =>
        _contacts.TryGetValue(member.Id, out var known) && known.StartedAt == member.StartedAt
            ? known : _contacts[member.Id] = new Contact(member.StartedAt);

    /// <summary>The exchange with one run of a node.</summary>
    private sealed record Contact(DateTimeOffset StartedAt)
    {
        public string Digest { get; set; } = "";

        public bool IsOutdated { get; set; }

        public long AskedAt { get; set; }

        /// <summary>Since then, it has had the counters and has reported its older counts.</summary>
        public long? InStepSince { get; set; }
    }
}

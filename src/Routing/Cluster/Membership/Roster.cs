using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Membership;

/// <summary>The nodes that a fleet-wide answer is about: those of the durable inventory, and those that are connected.
/// It is a snapshot for one request. A node that cannot be asked has a <see cref="Member.Absence"/>.</summary>
/// <seealso href="docs/hosts.md"/>
internal sealed class Roster
{
    private const string WithheldName = "(name withheld)";
    private const int NamedMax = 20;

    private readonly IHostInventory? _inventory;
    private readonly Dictionary<string, InventoryHost> _recorded;
    private readonly DateTimeOffset _now;

    /// <param name="inventory">Null unless this node is a writer of a fleet without a broker.</param>
    public Roster(IReadOnlyList<Member> heard, IHostInventory? inventory, DateTimeOffset now)
    {
        Heard = heard;
        _inventory = inventory;
        // The state of a running host says more than its record.
        var running = heard.Where(member => member.IsLive).Select(member => member.Id).ToHashSet();
        _recorded = (inventory?.ListNodesExcept(running) ?? []).DistinctBy(node => node.Id)
            .ToDictionary(node => node.Id);
        _now = now;
        Gaps = inventory?.IsLoaded == false ? ["this writer is starting, and does not know its hosts yet"] : [];
    }

    /// <summary>The nodes whose last state this process has: the running ones, and those that departed within the last
    /// hour.</summary>
    public IReadOnlyList<Member> Heard { get; }

    /// <summary>Why the roster itself is incomplete.</summary>
    public IReadOnlyList<string> Gaps { get; }

    public IReadOnlyList<Member> Nodes => field ??= ListNodes();

    public NodeNames Names => field ??= new(Known.Select(member => (member.Id, member.State.Name, member.IsLive)));

    public IEnumerable<Member> Running => Heard.Where(node => node.IsLive && CanAsk(node.Id));

    public IEnumerable<Absence> Absences => Nodes.Select(node => node.Absence).OfType<Absence>();

    /// <summary>The hosts that are running or are expected back.</summary>
    public IEnumerable<Member> Hosts =>
        Nodes.Where(node => !node.IsWriter && node.Absence?.Status != HostStatus.Retired);

    /// <summary>The nodes that <c>weir nodes</c> lists: those in <see cref="Heard"/>, and absent ones that are a
    /// problem or are rejected.</summary>
    public IReadOnlyList<Member> Listed => field ??=
    [
        .. Heard.UnionBy(
                _recorded.Values.Where(node => node.IsProblem || node.Status == HostStatus.Rejected).Select(Recall),
                member => member.Id)
            .Select(AddStatus).OrderBy(member => member.Id, StringComparer.Ordinal),
    ];

    /// <summary>The nodes for which <see cref="InventoryHost.IsProblem"/> is true: they are missing, report through an
    /// unreachable writer, have stopped with undelivered data, or cannot start. A writer that is among
    /// <see cref="Heard"/> is left out, because its last state has more details than its inventory entry.</summary>
    public IReadOnlyList<InventoryHost> Problems => field ??=
    [
        .. _recorded.Values.Where(node => node.IsProblem)
            .Where(node => !node.IsWriter || !Heard.Any(member => member.Id == node.Id))
            .OrderBy(node => (node.Name, node.Id)),
    ];

    /// <summary>The <see cref="Problems"/>, plus the hosts that are rejected or have not reconnected since this writer
    /// started.</summary>
    public IEnumerable<InventoryHost> Awaited => _recorded.Values
        .Where(node => !node.IsWriter && node.Status is HostStatus.Unknown or HostStatus.Rejected)
        .UnionBy(Problems, node => node.Id).OrderBy(node => node.Name);

    /// <summary>Whether this writer has just started, and cannot tell yet whether the nodes that have not reported are
    /// missing.</summary>
    public bool IsSettling =>
        Gaps.Count > 0 || _recorded.Values.Any(node => node.Status == HostStatus.Unknown && !node.IsProblem);

    public IEnumerable<LostWatcher> LostWatchers => _inventory?.ListLostWatchers() ?? [];

    private Func<string, bool> CanAsk { get; init; } = _ => true;

    private IReadOnlyCollection<string> Tenants { get; init; } = [];

    private bool IsLimited { get; init; }

    private List<Member> Known => field ??=
        [.. Heard.Where(member => CanAsk(member.Id)).UnionBy(_recorded.Values.Select(Recall), member => member.Id)];

    /// <param name="tenants">Absent hosts that may not send for any of these tenants are left out of
    /// <see cref="Nodes"/>. Null or empty for all tenants.</param>
    /// <param name="isLimited">The caller may see only those tenants.</param>
    public static Roster Read(Members members, IReadOnlyCollection<string>? tenants = null, bool isLimited = false) =>
        new(members.All, members.Inventory, members.Now)
        {
            CanAsk = members.CanAsk, Tenants = tenants ?? [], IsLimited = isLimited,
        };

    /// <summary>Whether the fleet has an inventory that has not retired the node.</summary>
    public bool IsExpected(string id) => _inventory?.IsRetired(id) == false;

    /// <inheritdoc cref="IHostInventory.FindWriterAddress"/>
    public string? FindWriterAddress(string id) => _inventory?.FindWriterAddress(id);

    /// <summary>Lists the reasons why a report of undelivered data is partial, naming the first absent nodes.</summary>
    public List<string> DescribeBacklogGaps()
    {
        var missed = Absences.Where(absence => absence.HidesBacklog);
        List<string> gaps = [.. missed.Select(absence => absence.Describe()).Distinct()];
        gaps.Sort(StringComparer.Ordinal);
        if (gaps.Count > NamedMax)
            gaps = [.. gaps.Take(NamedMax), $"and {gaps.Count - NamedMax} more nodes, which `weir nodes` lists"];
        return [.. Gaps, .. gaps];
    }

    private List<Member> ListNodes()
    {
        var nodes = Known.FindAll(member => member.IsLive);
        var living = nodes.Select(member => member.State.Name).ToHashSet();
        foreach (var member in Known.Where(member => !member.IsLive))
        {
            var granted = member.State.GrantedTenants;
            if (Tenants.Count > 0 && granted.Count > 0 && !granted.Any(Tenants.Contains)) continue;

            // Hide an unrestricted host's name from a reader limited to tenants: it could be another tenant's host.
            var name = IsLimited && granted.Count == 0 && !member.IsWriter ? WithheldName : Names.Of(member.Id);
            var record = _recorded.GetValueOrDefault(member.Id);
            var absence = Explain(record ?? Describe(member, _inventory), name, _now);

            // A reinstalled node has a new id. The old one counts only while the inventory reports it as a problem.
            if (living.Contains(member.State.Name) && (record is null || !absence.HidesBacklog)) continue;
            nodes.Add(member with { Absence = absence });
        }

        return nodes;
    }

    private Member AddStatus(Member member) => member.IsLive ? member : member with
    {
        IsRetired = _inventory?.IsRetired(member.Id) == true,
        IsProblem = _recorded.GetValueOrDefault(member.Id)?.IsProblem == true,
    };

    /// <summary>Creates a member from the inventory, for a node that has not reported to this process within the last
    /// hour.</summary>
    private static Member Recall(InventoryHost node)
    {
        var state = new NodeState
        {
            Name = node.Name, Roles = { node.IsWriter ? NodeSelf.Writer : NodeSelf.Agent },
            GrantedTenants = { node.Tenants },
            Spool = new()
            {
                Bytes = node.BacklogBytes, DeadLetters = node.Remainder?.DeadLetters ?? 0, IsHealthy = true,
            },
        };
        var condition = node.Status == HostStatus.Stopped ? MemberCondition.Left : MemberCondition.Gone;
        if (node.LostWriter is not null) condition = MemberCondition.Unknown;
        return new Member(node.Id, default, condition, node.LastSeen ?? default, state) { IsRecalled = true };
    }

    /// <summary>Creates an inventory entry for a node that has none, because it is retired or its fleet has no
    /// inventory.</summary>
    private static InventoryHost Describe(Member member, IHostInventory? inventory)
    {
        var status = member.Condition == MemberCondition.Left ? HostStatus.Stopped : HostStatus.Missing;
        if (inventory?.IsRetired(member.Id) == true) status = HostStatus.Retired;
        var backlog = member.State.Lanes.Select(lane => lane.BacklogBytes).DefaultIfEmpty().Max();
        return new InventoryHost(member.Id, member.State.Name, status, member.LastSeen, backlog)
        {
            HasStore = member.State.HasHasStore ? member.State.HasStore : null,
        };
    }

    private static Absence Explain(InventoryHost node, string name, DateTimeOffset now)
    {
        // If the record does not say whether the node has a store, assume one for an hour after it was last seen.
        var lastSeen = node.LastSeen ?? now;
        var hasStore = node.HasStore ?? now - lastSeen < MembershipLimits.ShownAfter;
        return new Absence(name, node.Status, lastSeen)
        {
            HasLines = hasStore || node.HasUndeliveredData, HasUndeliveredData = node.HasUndeliveredData,
            Services = node.Services,
        };
    }
}

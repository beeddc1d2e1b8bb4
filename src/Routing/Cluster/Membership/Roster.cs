using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Membership;

/// <summary>The nodes that a fleet-wide answer is about: those of the durable inventory, and those that are connected.
/// It is a snapshot for one request. A node that cannot be asked has a <see cref="Member.Absence"/>.</summary>
/// <seealso href="docs/hosts.md"/>
internal sealed class Roster
{
    private const string WithheldName = "(name withheld)";
    private const int NamedMax = 20;

    private Roster(List<Member> nodes, NodeNames names, bool isLoading)
    {
        Nodes = nodes;
        Names = names;
        Gaps = isLoading ? ["this writer is starting, and does not know its hosts yet"] : [];
    }

    public IReadOnlyList<Member> Nodes { get; }

    public NodeNames Names { get; }

    /// <summary>Why the roster itself is incomplete.</summary>
    public IReadOnlyList<string> Gaps { get; }

    public IEnumerable<Member> Running => Nodes.Where(node => node.IsLive);

    public IEnumerable<Absence> Absences => Nodes.Select(node => node.Absence).OfType<Absence>();

    /// <param name="tenants">Absent hosts that may not send for any of them are left out. Null or empty: all.</param>
    /// <param name="isLimited">The caller may see only those tenants.</param>
    public static Roster Read(Members members, IReadOnlyCollection<string>? tenants = null, bool isLimited = false)
    {
        var recorded = (members.Inventory?.ListNodes() ?? []).DistinctBy(node => node.Id).ToDictionary(node => node.Id);
        var known = members.All.Where(member => members.CanAsk(member.Id))
            .UnionBy(recorded.Values.Select(Recall), member => member.Id).ToList();
        var names = new NodeNames(known.Select(member => (member.Id, member.State.Name, member.IsLive)));
        var living = known.Where(member => member.IsLive).Select(member => member.State.Name).ToHashSet();

        var nodes = known.FindAll(member => member.IsLive);
        foreach (var member in known.Where(member => !member.IsLive))
        {
            var granted = member.State.GrantedTenants;
            if (tenants?.Count > 0 && granted.Count > 0 && !granted.Any(tenants.Contains)) continue;

            // A host that may send for any tenant could be another tenant's.
            var name = isLimited && granted.Count == 0 && !member.IsWriter ? WithheldName : names.Of(member.Id);
            var record = recorded.GetValueOrDefault(member.Id);
            var absence = Explain(record ?? Describe(member, members.Inventory), name, members.Now);

            // A reinstalled node has a new id. The old one counts only while the inventory reports it as a problem.
            if (living.Contains(member.State.Name) && (record is null || !absence.HidesBacklog)) continue;
            nodes.Add(member with { Absence = absence });
        }

        return new Roster(nodes, names, isLoading: members.Inventory?.IsLoaded == false);
    }

    /// <summary>Says why an answer is partial, with the first names.</summary>
    public List<string> DescribeGaps(Func<Absence, bool> isMissed)
    {
        List<string> gaps = [.. Absences.Where(isMissed).Select(absence => absence.Describe()).Distinct()];
        gaps.Sort(StringComparer.Ordinal);
        if (gaps.Count > NamedMax) gaps = [.. gaps.Take(NamedMax), $"and {gaps.Count - NamedMax} more nodes"];
        return [.. Gaps, .. gaps];
    }

    /// <summary>Stands in for a node that this process has not heard, or not for an hour.</summary>
    private static Member Recall(InventoryHost node)
    {
        var state = new NodeState
        {
            Name = node.Name, Roles = { node.IsWriter ? NodeSelf.Writer : NodeSelf.Agent },
            GrantedTenants = { node.Tenants },
        };
        var condition = node.Status == HostStatus.Stopped ? MemberCondition.Left : MemberCondition.Gone;
        return new Member(node.Id, default, condition, node.LastSeen ?? default, state);
    }

    /// <summary>For a node that is retired, or whose fleet has no inventory.</summary>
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
        // A node of 0.7.0 does not say whether it has a store. It counts for an hour, as it did in that release.
        var lastSeen = node.LastSeen ?? now;
        var hasStore = node.HasStore ?? now - lastSeen < MembershipLimits.ShownAfter;
        return new Absence(name, node.Status, lastSeen)
        {
            HasLines = hasStore || node.HasUndeliveredData, HasUndeliveredData = node.HasUndeliveredData,
        };
    }
}

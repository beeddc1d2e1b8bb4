using Akka.Actor;
using Akka.Cluster;
using Weir.Node.Features;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>A writer that is a member of the cluster.</summary>
/// <param name="Address">The address at which hosts reach the writer.</param>
internal sealed record WriterMember(string Id, string Address);

/// <summary>Reports the members of the Akka cluster whenever they change.</summary>
/// <param name="changed">Called with the members, oldest first. The list is empty while this writer is not a
/// member.</param>
/// <param name="lost">Called with the id of a member that the cluster has downed.</param>
internal sealed class MemberWatcher(
    Action<IReadOnlyList<WriterMember>> changed, Action<string> lost, IProcessLog log) : UntypedActor
{
    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private readonly Dictionary<UniqueAddress, Member> _members = [];

    /// <summary>Members in every status, with the leader and their reachability.</summary>
    public static WriterMembership Describe(ClusterEvent.CurrentClusterState state) => new(
        state.Members.Where(member => member.Address == state.Leader).Select(member => Describe(member).Id)
            .FirstOrDefault(""),
        [
            .. state.Members.Order(Member.AgeOrdering).Select(member => new WriterStatus(
                Describe(member).Id, $"{member.Address.Host}:{member.Address.Port}",
                member.Status == MemberStatus.WeaklyUp ? "weakly_up" : member.Status.ToString().ToLowerInvariant(),
                !state.Unreachable.Contains(member))),
        ]);

    protected override void PreStart() =>
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));

    protected override void OnReceive(object message)
    {
        if (message is not ClusterEvent.IMemberEvent { Member: var member }) return;
        if (message is ClusterEvent.MemberRemoved removed && _members.ContainsKey(_cluster.SelfUniqueAddress))
            Tell(removed);
        if (member.Status is MemberStatus.Up or MemberStatus.WeaklyUp or MemberStatus.Joining)
            _members[member.UniqueAddress] = member;
        else if (_members.Remove(member.UniqueAddress) && member.Status == MemberStatus.Down) lost(Describe(member).Id);
        changed(_members.ContainsKey(_cluster.SelfUniqueAddress)
            ? [.. _members.Values.Order(Member.AgeOrdering).Select(Describe)] : []);
    }

    private void Tell(ClusterEvent.MemberRemoved removed)
    {
        if (removed.Member.UniqueAddress == _cluster.SelfUniqueAddress) return;
        var writer = new LogField("writer", Describe(removed.Member).Address);
        if (removed.PreviousStatus == MemberStatus.Exiting)
            log.Write(LogSeverity.Info, "cluster", "a writer has left the cluster", writer);
        else
        {
            log.Write(LogSeverity.Warn, "cluster",
                "removed an unreachable writer from the cluster: the others take over its work", writer);
        }
    }

    private static WriterMember Describe(Member member) =>
        new(RoleOf(member, ClusterSettings.IdRole), RoleOf(member, ClusterSettings.AddressRole));

    private static string RoleOf(Member member, string prefix) =>
        member.Roles.First(role => role.StartsWith(prefix, StringComparison.Ordinal))[prefix.Length..];
}

using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operate.Search;

/// <summary>Decides which node a line belongs to. A writer's store may be the endpoint of the whole fleet, so a line
/// there belongs to the node that its host label names. Any other line belongs to the node that holds it.</summary>
/// <param name="selected">The nodes whose lines are wanted.</param>
internal sealed class NodeAttribution(IReadOnlyList<Member> all, IReadOnlyList<Member> selected)
{
    private readonly HashSet<string> _selected = [.. selected.Select(node => node.Id)];
    private readonly Dictionary<string, Member?> _byHost = new(StringComparer.Ordinal);

    /// <summary>Writers that are not selected, but may store lines of the selected nodes.</summary>
    public IEnumerable<Member> OtherWriters => all.Where(node => node.IsWriter && IsOtherHost(node)
        && (node.IsLive || !all.Any(other => other.IsLive && other.State.Name == node.State.Name)));

    public bool IsSelected(Member node) => _selected.Contains(node.Id);

    /// <summary>A copy of the request that asks this node only for lines of the selected nodes.</summary>
    public SearchLines CreateRequest(SearchLines wanted, Member node)
    {
        var request = wanted.Clone();
        if (!node.IsWriter) return request;
        request.ExcludesHosts = IsSelected(node);
        request.Hosts.Add((request.ExcludesHosts ? all.Where(IsOtherHost) : selected).Select(one => one.State.Name));
        return request;
    }

    /// <inheritdoc cref="FindOrigin"/>
    public FoundLine Attribute(FoundLine line, Member holder) =>
        line with { Origin = line.Origin with { Node = FindOrigin(StreamOrigin.GetHost(line.Stream), holder).Id } };

    /// <remarks>Not thread-safe.</remarks>
    public Member FindOrigin(string host, Member holder)
    {
        if (!holder.IsWriter || StreamOrigin.IsSameHost(host, holder.State.Name)) return holder;
        if (!_byHost.TryGetValue(host, out var origin))
        {
            _byHost[host] = origin = selected.Where(node => StreamOrigin.IsSameHost(host, node.State.Name))
                .MaxBy(node => (node.State.Name == host, node.IsLive));
        }

        return origin ?? holder;
    }

    private bool IsOtherHost(Member node) =>
        !IsSelected(node) && !selected.Any(one => StreamOrigin.IsSameHost(one.State.Name, node.State.Name));
}

namespace Weir.Routing.Cluster.Membership;

/// <summary>The display names of nodes: the plain name, or <c>name@id</c> if several nodes share the name.</summary>
public sealed class NodeNames
{
    private readonly (string Id, string Name, bool IsLive)[] _nodes;
    private readonly Dictionary<string, string> _shown = new(StringComparer.Ordinal);

    public NodeNames(IEnumerable<(string Id, string Name, bool IsLive)> nodes)
    {
        _nodes = [.. nodes];
        foreach (var alike in _nodes.GroupBy(node => node.Name, StringComparer.Ordinal))
        {
            // A departed node does not make the name ambiguous: a host whose storage was wiped has a new id.
            var living = alike.Where(node => node.IsLive).ToArray();
            var unique = alike.Count() == 1 ? alike.First().Id : living.Length == 1 ? living[0].Id : null;
            foreach (var (id, name, _) in alike)
                _shown[id] = name.Length == 0 ? id : id == unique ? name : $"{name}@{id}";
        }
    }

    /// <returns>The node's display name, or the id itself if the node is unknown.</returns>
    public string Of(string id) => _shown.GetValueOrDefault(id, id);

    /// <summary>Finds the live nodes that match an id, a display name or a plain name.</summary>
    /// <returns>Their ids. There are several if the name is ambiguous.</returns>
    public IReadOnlyList<string> Find(string text)
    {
        var live = _nodes.Where(node => node.IsLive).ToArray();
        var exact = live.FirstOrDefault(node => node.Id == text || Of(node.Id) == text).Id;
        return exact is not null ? [exact] : [.. live.Where(node => node.Name == text).Select(node => node.Id)];
    }
}

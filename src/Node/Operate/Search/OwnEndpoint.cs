using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operate.Search;

/// <summary>Recognises the configured endpoints through which a node delivers to its own store.</summary>
/// <param name="address">Where the node listens.</param>
/// <param name="roles">The node's roles. A node without the writer role sends to its fleet, and uses none of its
/// endpoints.</param>
internal sealed class OwnEndpoint(Func<Uri> address, IReadOnlyList<string> roles)
{
    /// <param name="host">The endpoint's host and port.</param>
    public bool Is(string host) => ParseIfOwnPort(host) is { } url && (url.IsLoopback || url.Host == address().Host);

    /// <summary>Whether the endpoint has this node's port. It may then be this node under a name that the node does not
    /// recognise.</summary>
    public bool MayBe(string host) => ParseIfOwnPort(host) is not null;

    private Uri? ParseIfOwnPort(string host)
    {
        if (!roles.Contains(NodeSelf.Writer)) return null;
        return Uri.TryCreate($"http://{host}", UriKind.Absolute, out var url) && url.Port == address().Port
            ? url : null;
    }
}

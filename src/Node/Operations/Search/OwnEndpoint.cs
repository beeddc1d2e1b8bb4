using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operations.Search;

/// <summary>Recognises the configured endpoints through which a node delivers to its own store.</summary>
/// <param name="address">Where the node listens.</param>
/// <param name="roles">A node that is no writer sends to its fleet, and uses none of its endpoints.</param>
internal sealed class OwnEndpoint(Func<Uri> address, IReadOnlyList<string> roles)
{
    /// <param name="host">With its port.</param>
    public bool Is(string host) => ParseIfOwnPort(host) is { } url && (url.IsLoopback || url.Host == address().Host);

    /// <summary>Also true for a name that the node cannot recognise as its own.</summary>
    public bool MayBe(string host) => ParseIfOwnPort(host) is not null;

    private Uri? ParseIfOwnPort(string host)
    {
        if (!roles.Contains(NodeSelf.Writer)) return null;
        return Uri.TryCreate($"http://{host}", UriKind.Absolute, out var url) && url.Port == address().Port
            ? url : null;
    }
}

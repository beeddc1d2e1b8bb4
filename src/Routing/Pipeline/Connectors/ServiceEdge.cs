namespace Weir.Routing.Pipeline.Connectors;

/// <summary>A request between two services, of which only one span has arrived so far. Instances are pooled and
/// reused.</summary>
internal sealed class ServiceEdge
{
    public ServiceEdge() => Place = new LinkedListNode<ServiceEdge>(this);

    /// <summary>This edge's node in the list of waiting edges.</summary>
    public LinkedListNode<ServiceEdge> Place { get; }

    /// <summary>The trace id, and the id of the client's span.</summary>
    public (UInt128 Trace, ulong Span) Key { get; set; }

    /// <summary>When the first span arrived, in nanoseconds since the Unix epoch.</summary>
    public long Start { get; set; }

    /// <summary>Name and dimensions of the client; empty while it is unknown.</summary>
    public PointAttributes Client { get; } = new();

    /// <summary>The name and dimensions of the server. Empty while the server is unknown.</summary>
    public PointAttributes Server { get; } = new();

    public double ClientSeconds { get; set; }

    public double ServerSeconds { get; set; }

    public bool IsFailed { get; set; }

    /// <summary>The value of the attribute <c>connection_type</c>, such as <c>database</c>. Empty for a direct request
    /// between two services.</summary>
    public byte[] Connection { get; set; } = [];

    /// <summary>The client's name for the server, as an encoded <c>AnyValue</c>. Empty if the client's span has no peer
    /// attribute.</summary>
    public byte[] Peer { get; set; } = [];

    public bool HasClient => !Client.Written.IsEmpty;

    public bool HasServer => !Server.Written.IsEmpty;

    public void Begin((UInt128, ulong) key, long now)
    {
        (Key, Start) = (key, now);
        Client.Clear();
        Server.Clear();
        (ClientSeconds, ServerSeconds, IsFailed) = (0, 0, false);
        (Connection, Peer) = ([], []);
    }
}

/// <summary>The counters and latency histograms of all requests with the same attributes.</summary>
/// <param name="start">When the first request arrived, in nanoseconds since the Unix epoch.</param>
internal sealed class EdgeSeries(byte[] attributes, PointValue clientLatency, PointValue serverLatency, long start)
{
    private readonly SpanSeries _requests = new(attributes, new CountValue(), start);
    private readonly SpanSeries _failures = new(attributes, new CountValue(), start);
    private readonly SpanSeries _client = new(attributes, clientLatency, start);
    private readonly SpanSeries _server = new(attributes, serverLatency, start);
    private bool _hasFailures;

    public long LastSeen => _requests.LastSeen;

    public void Add(ServiceEdge edge, long now)
    {
        _requests.Add(0, now);
        if (edge.IsFailed) _failures.Add(0, now);
        _hasFailures |= edge.IsFailed;
        _client.Add(edge.ClientSeconds, now);
        _server.Add(edge.ServerSeconds, now);
    }

    public void Report(MetricPoints requests, MetricPoints failures, MetricPoints client, MetricPoints server, long now)
    {
        _requests.Report(requests, now, isDelta: false);
        if (_hasFailures) _failures.Report(failures, now, isDelta: false);
        _client.Report(client, now, isDelta: false);
        _server.Report(server, now, isDelta: false);
    }
}

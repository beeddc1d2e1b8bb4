using System.Buffers.Binary;
using System.Text;
using Weir.Protocol.Otlp;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Memory;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>Aggregates the metrics of <c>otelcol.connector.servicegraph</c>. A request consists of a client span and
/// its child server span.</summary>
internal sealed class ServiceGraph(ServiceGraphOptions options) : ITraceMetrics
{
    private const long SeriesLifetime = 15 * 60 * UnixNanoseconds.PerSecond;
    private const string Prefix = "traces_service_graph_";

    private static readonly byte[] Database = [.. "database"u8];
    private static readonly byte[] Messaging = [.. "messaging_system"u8];
    private static readonly byte[] Virtual = [.. "virtual_node"u8];

    private readonly double[] _bounds = HistogramValue.BoundsOf(options.Buckets, TimeSpan.FromSeconds(1));
    private readonly byte[][] _databases = Encode(options.DatabaseAttributes.Prepend(options.DatabaseAttribute));
    private readonly byte[][] _peers = Encode(options.PeerAttributes);
    private readonly (byte[] Name, byte[] Client, byte[] Server)[] _dimensions =
    [
        .. options.Dimensions.Distinct().Select(name => (
            Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes($"client_{name}"),
            Encoding.UTF8.GetBytes($"server_{name}"))),
    ];

    private readonly Dictionary<(UInt128, ulong), ServiceEdge> _waiting = [];
    private readonly LinkedList<ServiceEdge> _order = new(); // the waiting edges, oldest first
    private readonly Stack<ServiceEdge> _unused = new();
    private readonly Dictionary<UInt128, EdgeSeries> _series = [];
    private readonly PointAttributes _attributes = new();
    private readonly Output _output =
        new(options.ExponentialSizeMax > 0 ? PointField.ExponentialHistogram : PointField.Histogram);

    private SpanSeries? _unpaired;
    private SpanSeries? _dropped;

    public int SeriesMax { get; set; } = 100_000; // about 120 MB with the default buckets

    public int SeriesBytes => MemoryCosts.GraphEdge;

    public int SeriesCount => _series.Count;

    /// <inheritdoc/>
    public bool IsQuiet => _series.Count == 0 && _waiting.Count == 0;

    /// <inheritdoc/>
    public void Add(ReadOnlySpan<byte> request, long now)
    {
        Expire(now);
        var spans = new SpanReader(request);
        while (spans.TryRead())
        {
            if (!SpanDimensions.TryFindService(spans.Resource, out var service)) continue;
            if (spans.Kind is SpanKind.Client or SpanKind.Producer) AddClient(spans, service, now);
            else if (spans.Kind is SpanKind.Server or SpanKind.Consumer) AddServer(spans, service, now);
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<OtlpMessage> Collect(long now)
    {
        Expire(now);
        _unpaired?.Report(_output.Unpaired, now, isDelta: false);
        _dropped?.Report(_output.Dropped, now, isDelta: false);
        foreach (var (key, series) in _series)
        {
            series.Report(_output.Requests, _output.Failures, _output.Client, _output.Server, now);
            if (now - series.LastSeen >= SeriesLifetime) _series.Remove(key);
            if (_output.All.IsFull) _output.All.Close([]);
        }

        _output.All.Close([]);
        return _output.All.Take();
    }

    private static byte[][] Encode(IEnumerable<string> names) =>
        [.. names.Where(name => name.Length > 0).Select(Encoding.UTF8.GetBytes)];

    private static void Count(ref SpanSeries? series, long start, long now) =>
        (series ??= new SpanSeries([], new CountValue(), start)).Add(0, now);

    private void AddClient(in SpanReader span, ReadOnlySpan<byte> service, long now)
    {
        if (Find(span.TraceId, span.SpanId, now) is not { } edge) return;
        edge.Client.Clear(); // in case the span arrives twice
        edge.Client.Add("client"u8, service);
        edge.ClientSeconds = span.Nanoseconds / (double)UnixNanoseconds.PerSecond;
        edge.IsFailed |= span.Status == SpanStatus.Error;
        if (span.Kind == SpanKind.Producer) edge.Connection = Messaging;
        foreach (var (name, label, _) in _dimensions)
            if (TryFind(span, name, out var value)) edge.Client.Add(label, value);
        foreach (var name in _databases)
        {
            if (!TryFind(span, name, out var database)) continue;
            edge.Server.Clear();
            edge.Server.Add("server"u8, database);
            edge.ServerSeconds = edge.ClientSeconds;
            edge.Connection = Database;
            break;
        }

        if (!edge.HasServer) edge.Peer = PeerOf(span);
        CompleteIfPaired(edge, now);
    }

    private void AddServer(in SpanReader span, ReadOnlySpan<byte> service, long now)
    {
        if (Find(span.TraceId, span.ParentId, now) is not { } edge) return;
        edge.Server.Clear();
        edge.Server.Add("server"u8, service);
        edge.ServerSeconds = span.Nanoseconds / (double)UnixNanoseconds.PerSecond;
        edge.IsFailed |= span.Status == SpanStatus.Error;
        if (span.Kind == SpanKind.Consumer) edge.Connection = Messaging;
        foreach (var (name, _, label) in _dimensions)
            if (TryFind(span, name, out var value)) edge.Server.Add(label, value);
        CompleteIfPaired(edge, now);
    }

    private byte[] PeerOf(in SpanReader span)
    {
        foreach (var name in _peers)
            if (WireAttributes.TryFind(span.Span, SpanReader.AttributesField, name, out var peer))
                return peer.ToArray();
        return [];
    }

    private static bool TryFind(in SpanReader span, byte[] name, out ReadOnlySpan<byte> value) =>
        WireAttributes.TryFind(span.Resource, SpanReader.ResourceAttributesField, name, out value)
        || WireAttributes.TryFind(span.Span, SpanReader.AttributesField, name, out value);

    /// <param name="client">Id of the client's span.</param>
    /// <returns>The waiting edge, or a new one. Null if the store is full, and the span is then counted as
    /// dropped.</returns>
    private ServiceEdge? Find(ReadOnlySpan<byte> trace, ReadOnlySpan<byte> client, long now)
    {
        BinaryPrimitives.TryReadUInt128BigEndian(trace, out var traceId);
        BinaryPrimitives.TryReadUInt64BigEndian(client, out var spanId); // 0 for a server span that is a root
        if (_waiting.TryGetValue((traceId, spanId), out var edge)) return edge;
        if (_waiting.Count >= options.Store.ItemsMax)
        {
            Count(ref _dropped, now, now);
            return null;
        }

        if (!_unused.TryPop(out edge)) edge = new ServiceEdge();
        edge.Begin((traceId, spanId), now);
        _waiting.Add(edge.Key, edge);
        _order.AddLast(edge.Place);
        return edge;
    }

    private void CompleteIfPaired(ServiceEdge edge, long now)
    {
        if (!edge.HasClient || !edge.HasServer) return;
        Complete(edge, [], now);
        Remove(edge);
    }

    /// <param name="virtualSide">The side that sent no span, "client" or "server". Empty if both sides sent
    /// one.</param>
    private void Complete(ServiceEdge edge, ReadOnlySpan<byte> virtualSide, long now)
    {
        _attributes.Clear();
        _attributes.AddAll(edge.Client);
        _attributes.AddAll(edge.Server);
        if (edge.Connection.Length > 0) _attributes.AddText("connection_type"u8, edge.Connection);
        _attributes.AddTruth("failed"u8, edge.IsFailed);
        if (options.NamesVirtualSide && !virtualSide.IsEmpty) _attributes.AddText("virtual_node"u8, virtualSide);
        var key = WireAttributes.KeyOf(_attributes.Written);
        if (!_series.TryGetValue(key, out var series))
        {
            if (_series.Count >= SeriesMax)
            {
                Count(ref _dropped, edge.Start, now);
                return;
            }

            series = new EdgeSeries(_attributes.Written.ToArray(), CreateLatency(), CreateLatency(), edge.Start);
            _series.Add(key, series);
        }

        series.Add(edge, now);
    }

    private PointValue CreateLatency() => options.ExponentialSizeMax > 0
        ? new ExponentialValue(options.ExponentialSizeMax) : new HistogramValue(_bounds);

    private void Remove(ServiceEdge edge)
    {
        _waiting.Remove(edge.Key);
        _order.Remove(edge.Place);
        _unused.Push(edge);
    }

    /// <summary>Gives up waiting for the other side of spans that have waited long enough.</summary>
    private void Expire(long now)
    {
        var end = now - UnixNanoseconds.Of(options.Store.Lifetime);
        while (_order.First?.Value is { } edge && edge.Start <= end)
        {
            Count(ref _unpaired, edge.Start, now);
            if (_peers.Length > 0) CompleteAlone(edge, now);
            Remove(edge);
        }
    }

    /// <summary>Counts a request whose other side sends no spans: users, and services without tracing.</summary>
    private void CompleteAlone(ServiceEdge edge, long now)
    {
        if (edge.HasServer && edge.Key.Span != 0) return; // not a root span, so its client's span was lost
        edge.Connection = Virtual;
        if (edge.HasServer)
        {
            edge.Client.AddText("client"u8, "user"u8);
            Complete(edge, "client"u8, now);
            return;
        }

        if (edge.Peer.Length > 0) edge.Server.Add("server"u8, edge.Peer);
        else edge.Server.AddText("server"u8, "unknown"u8);
        Complete(edge, "server"u8, now);
    }

    /// <summary>The buffers in which the points of each metric are collected for export.</summary>
    private sealed class Output
    {
        public Output(PointField latency)
        {
            Server = new($"{Prefix}request_server", "s", latency, isDelta: false);
            Client = new($"{Prefix}request_client", "s", latency, isDelta: false);
            All = new(Prefix.TrimEnd('_'), Requests, Failures, Server, Client, Unpaired, Dropped);
        }

        public MetricPoints Requests { get; } = new($"{Prefix}request_total", "", PointField.Sum, isDelta: false);

        public MetricPoints Failures { get; } =
            new($"{Prefix}request_failed_total", "", PointField.Sum, isDelta: false);

        public MetricPoints Server { get; }

        public MetricPoints Client { get; }

        public MetricPoints Unpaired { get; } =
            new($"{Prefix}unpaired_spans_total", "", PointField.Sum, isDelta: false);

        public MetricPoints Dropped { get; } = new($"{Prefix}dropped_spans_total", "", PointField.Sum, isDelta: false);

        public MetricRequests All { get; }
    }
}

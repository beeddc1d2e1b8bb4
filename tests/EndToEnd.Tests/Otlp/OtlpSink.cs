using System.Collections.Concurrent;
using System.Globalization;
using System.IO.Compression;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Weir.EndToEnd.Tests.Support;
using Weir.Protocol.Otlp;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.EndToEnd.Tests.Otlp;

/// <summary>A log record, span or data point as it arrived.</summary>
/// <param name="Lane">The protocol and the signal.</param>
/// <param name="Request">The number of its request in this lane.</param>
/// <param name="Id">The body of a record, the name of a span; of a point its service, metric and value.</param>
public readonly record struct TelemetryArrival(string Lane, int Request, string Id)
{
    /// <summary>The header <c>X-Scope-OrgID</c> of its request.</summary>
    public string Tenant { get; init; } = "";
}

/// <summary>A receiver of OTLP, over gRPC and HTTP: decodes with Google.Protobuf, and remembers all that it has
/// accepted.</summary>
public sealed class OtlpSink : IAsyncDisposable
{
    private const int HeaderBytes = 5; // of a message of gRPC
    private const int ResourceExhausted = 8;
    private const int Unavailable = 14;

    private readonly ConcurrentQueue<TelemetryArrival> _arrivals = new();
    private readonly ConcurrentDictionary<(string Trace, string Name), bool> _spans = new();
    private readonly ConcurrentDictionary<string, int> _requests = new();
    private readonly ConcurrentDictionary<(string Lane, int Request), bool> _unheard = new();
    private readonly CancellationTokenSource _stopped = new();
    private readonly WebApplication _application;
    private readonly int _grpcPort = LoopbackPort.Pick();
    private readonly int _httpPort = LoopbackPort.Pick();

    private OtlpSink()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Listen(IPAddress.Loopback, _grpcPort, listen => listen.Protocols = HttpProtocols.Http2);
            kestrel.Listen(IPAddress.Loopback, _httpPort);
        });
        _application = builder.Build();
        _application.Run(AnswerAsync);
    }

    /// <summary>Asked before each request; what is not accepted is not remembered.</summary>
    public Func<SinkMood> Mood { get; set; } = () => SinkMood.Accept;

    public IEnumerable<TelemetryArrival> Arrivals => _arrivals;

    /// <summary>The names of the spans of a trace.</summary>
    /// <param name="trace">Its id as 32 hexadecimal digits.</param>
    public IEnumerable<string> SpansOf(string trace) =>
        from span in _spans.Keys where span.Trace == trace select span.Name;

    /// <summary>As <c>otelcol.exporter.otlp</c> names it.</summary>
    public string GrpcEndpoint => $"127.0.0.1:{_grpcPort}";

    /// <summary>As <c>otelcol.exporter.otlphttp</c> names it.</summary>
    public string HttpEndpoint => $"http://127.0.0.1:{_httpPort}";

    public static async Task<OtlpSink> StartAsync()
    {
        var sink = new OtlpSink();
        await sink._application.StartAsync();
        return sink;
    }

    /// <summary>Whether the node may not know that this request was accepted: the connection broke before the
    /// answer was out.</summary>
    public bool IsUnheard(in TelemetryArrival arrival) => _unheard.ContainsKey((arrival.Lane, arrival.Request));

    /// <summary>Requests that each lane has brought so far.</summary>
    public Dictionary<string, int> RequestsNow() => new(_requests);

    /// <summary>Waits until each of these has come over each protocol.</summary>
    /// <param name="told">What is said where some are missing.</param>
    public async Task ArrivedAsync(IReadOnlyCollection<string> ids, TimeSpan patience, Func<string> told)
    {
        using var late = new CancellationTokenSource(patience);
        while (true)
        {
            var missing = new[] { "grpc", "http" }.SelectMany(protocol => ids.Except(_arrivals
                .Where(one => one.Lane.StartsWith(protocol, StringComparison.Ordinal)).Select(one => one.Id))
                .Select(id => $"{protocol}: {id}")).ToList();
            if (missing.Count == 0) return;
            Assert.False(late.IsCancellationRequested,
                $"of {ids.Count * 2} records {missing.Count} are missing, such as {missing[0]}\n{told()}");
            await Task.Delay(200, CancellationToken.None);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopped.CancelAsync();
        await _application.DisposeAsync();
        _stopped.Dispose();
    }

    private async Task AnswerAsync(HttpContext context)
    {
        var isGrpc = context.Request.ContentType == "application/grpc";
        var request = await ReadAsync(context.Request, isGrpc);
        var mood = Mood();
        if (mood == SinkMood.Hang)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, _stopped.Token);
            await Task.Delay(Timeout.Infinite, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            context.Abort();
            return;
        }

        context.RequestAborted.ThrowIfCancellationRequested(); // the node has given it up
        if (mood == SinkMood.Accept)
        {
            var kept = Keep(context.Request, isGrpc ? "grpc" : "http", request);
            context.RequestAborted.Register(() => _unheard[kept] = true);
        }

        var response = context.Response;
        response.ContentType = isGrpc ? "application/grpc" : "application/x-protobuf";
        if (!isGrpc)
        {
            if (mood == SinkMood.Throttle) response.Headers.RetryAfter = "1";
            response.StatusCode = mood switch { SinkMood.Accept => 200, SinkMood.Throttle => 429, _ => 503 };
            return;
        }

        if (mood == SinkMood.Accept) await response.Body.WriteAsync(new byte[HeaderBytes]);
        else await response.StartAsync();
        var status = mood switch { SinkMood.Accept => 0, SinkMood.Throttle => ResourceExhausted, _ => Unavailable };
        response.AppendTrailer("grpc-status", status.ToString(CultureInfo.InvariantCulture));
    }

    private static async Task<byte[]> ReadAsync(HttpRequest request, bool isGrpc)
    {
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body);
        body.Position = isGrpc ? HeaderBytes : 0;
        var isPacked = isGrpc ? body.GetBuffer()[0] == 1 : request.Headers.ContentEncoding == "gzip";
        using var request2 = new MemoryStream();
        await using Stream source = isPacked ? new GZipStream(body, CompressionMode.Decompress) : body;
        await source.CopyToAsync(request2);
        return request2.ToArray();
    }

    private (string Lane, int Request) Keep(HttpRequest head, string protocol, byte[] request)
    {
        var (path, tenant) = (head.Path.ToString(), head.Headers["X-Scope-OrgID"].ToString());
        var signal = path.Contains("logs", StringComparison.Ordinal) ? OtlpSignal.Logs
            : path.Contains("metrics", StringComparison.Ordinal) ? OtlpSignal.Metrics : OtlpSignal.Traces;
        var lane = $"{protocol} {signal}";
        var number = _requests.AddOrUpdate(lane, 1, (_, last) => last + 1);
        foreach (var id in IdsOf(signal, request))
            _arrivals.Enqueue(new TelemetryArrival(lane, number, id) { Tenant = tenant });
        return (lane, number);
    }

    private IEnumerable<string> IdsOf(OtlpSignal signal, byte[] request) =>
        CollectingTelemetry.Parse(signal, request) switch
        {
            LogsRequest logs =>
                from resource in logs.ResourceLogs
                from scope in resource.ScopeLogs
                from record in scope.LogRecords
                select record.Body.StringValue,
            TracesRequest traces =>
                from resource in traces.ResourceSpans
                from scope in resource.ScopeSpans
                from span in scope.Spans
                select NameOf(span),
            MetricsRequest metrics =>
                from resource in metrics.ResourceMetrics
                let service = resource.Resource.Attributes.First(one => one.Key == "service.name").Value.StringValue
                from scope in resource.ScopeMetrics
                from metric in scope.Metrics
                from point in metric.Sum.DataPoints
                select $"{service} {metric.Name} {(point.AsDouble > 0 ? point.AsDouble : point.AsInt)}",
            _ => [],
        };

    private string NameOf(Span span)
    {
        _spans[(Convert.ToHexStringLower(span.TraceId.Span), span.Name)] = true;
        return span.Name;
    }
}

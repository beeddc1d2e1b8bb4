using System.Net;
using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Otlp;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.OpenTelemetry.Receiving;

/// <summary>Passes OTLP export requests from either transport to the pipeline, and waits until the spool has stored
/// them.</summary>
/// <remarks>If a request times out and the sender retries the same bytes, the retry joins the pending
/// request.</remarks>
internal sealed class ExportIntake(IComponentHost host, PushIntake intake, Func<TelemetryOutputOptions> output)
{
    /// <summary>With enough memory, a request up to gRPC's usual limit stays whole.</summary>
    private const int PartBytesMax = 4 * 1024 * 1024;

    /// <summary>A parsed part takes at most a quarter of the room, because a pipeline can hold several.</summary>
    private const int RoomPerPart = 4;

    /// <summary>A part may grow this much when each record gets a copy of its resource.</summary>
    private const int ExpansionMax = 12;

    /// <summary>The longest wait for the spool to store a request. It is below the usual sender timeout of 10 s, so
    /// that the sender gets an error that explains the failure.</summary>
    private static readonly TimeSpan DurableTimeout = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    private readonly PartLimits _parts = FitParts(host.Events.Memory.Room);

    private readonly Dictionary<OtlpSignal, (Metric Accepted, Metric Refused)> _metrics = new()
    {
        [OtlpSignal.Logs] = MetricsOf(host, "log_records"),
        [OtlpSignal.Metrics] = MetricsOf(host, "metric_points"),
        [OtlpSignal.Traces] = MetricsOf(host, "spans"),
    };

    private readonly MetricFamily _answers = host.Events.Metrics.Counter(
        "weir_otlp_answers_total", "Requests by response status.", "component_id", "protocol", "status");

    private readonly Metric _repaired = host.Events.Metrics.Counter("weir_otlp_repaired_requests_total",
        "Requests in which invalid Unicode was replaced by U+FFFD.", "component_id").With(host.Id);

    private readonly UnrecognizedRequests _unrecognized =
        new(host, intake.Progress, "an OTLP request for the signal of its path");

    public TimeProvider Time => host.Time;

    public ListenerProgress Progress => intake.Progress;

    /// <summary>Counts a response by protocol and status, whether or not it was a success.</summary>
    /// <param name="status">The HTTP status code, or the name of the gRPC status.</param>
    public void Answered(string protocol, string status) => _answers.With(host.Id, protocol, status).Increment();

    /// <param name="body">The request. This method takes ownership of it and of its share of the memory budget.</param>
    /// <param name="timeout">How long the sender waits, or null if it is unknown.</param>
    /// <param name="sender">The sender's address.</param>
    /// <param name="metadata">The headers and user name to propagate, or null if there are none.</param>
    public async ValueTask<RpcStatus> TakeAsync(
        OtlpSignal signal, ExportBody body, TimeSpan? timeout, IPAddress? sender, RequestMetadata? metadata,
        CancellationToken gone)
    {
        if (Inspect(signal, body, out var facts) is { Code: not RpcCode.Ok } rejection)
        {
            body.Dispose();
            return rejection;
        }

        var status = facts.Items > 0
            ? await TakeAsync(signal, body, facts, timeout, sender, metadata, gone) : new(RpcCode.Ok, "");
        body.Dispose();
        var (accepted, refused) = _metrics[signal];
        (status.Code == RpcCode.Ok ? accepted : refused).Add((long)facts.Items);
        return status;
    }

    private RpcStatus Inspect(OtlpSignal signal, ExportBody body, out ExportFacts facts)
    {
        var isValid = ExportRequest.TryInspect(signal, body.Bytes, out facts, out var fault, out var hasUnknownFields);
        try
        {
            if (!isValid && body.TryRepair(signal))
                isValid = ExportRequest.TryInspect(signal, body.Bytes, out facts, out fault, out hasUnknownFields);
            if (isValid) ReserveForPipeline(signal, body);
        }
        catch (PushTooLargeException refused)
        {
            return new RpcStatus(RpcCode.ResourceExhausted, refused.Message);
        }
        catch (PushesBusyException busy)
        {
            return new RpcStatus(RpcCode.Unavailable, busy.Message, RetryAfter);
        }

        if (!isValid) return new RpcStatus(RpcCode.InvalidArgument, fault);
        if (body.IsRepaired) _repaired.Increment();
        _unrecognized.Observe(facts.Items, hasUnknownFields || body.HasUnknownFields);
        return new RpcStatus(RpcCode.Ok, "");
    }

    private static PartLimits FitParts(HeapRoom room)
    {
        var bytesMax = room.Fit(PartBytesMax, RoomPerPart * MemoryCosts.ParsedByte).Value;
        return new PartLimits(bytesMax)
        {
            ExpandedBytesMax = (long)ExpansionMax * bytesMax, MetricBytesMax = room.BytesMax / MemoryCosts.ParsedByte,
        };
    }

    /// <summary>Whether only exporters get the request. They do not parse it, so it reaches them whole.</summary>
    private bool IsOnlyForwarded(OtlpSignal signal) => !output().Of(signal).Any(receiver => receiver.ParsesRequests);

    /// <summary>Reserves what the consumers of a large request need, so that it is rejected before any part of it is
    /// stored.</summary>
    private void ReserveForPipeline(OtlpSignal signal, ExportBody body)
    {
        var request = body.Bytes;
        if (request.Length <= _parts.BytesMax) return;
        // Each exporter gets a copy of a forwarded request. Its heaviest record stays whole in every later copy.
        if (IsOnlyForwarded(signal)) body.Share.Add((long)request.Length * output().Of(signal).Count);
        body.Share.Add(ExportSplitter.MeasureHeaviestRecord(signal, request));
    }

    private static (Metric, Metric) MetricsOf(IComponentHost host, string records) => (
        host.Events.Metrics.Counter($"otelcol_receiver_accepted_{records}_total",
            "Items accepted and stored in the spool.", "component_id").With(host.Id),
        host.Events.Metrics.Counter($"otelcol_receiver_refused_{records}_total",
            "Items not accepted, which the sender must retry.", "component_id").With(host.Id));

    private async ValueTask<RpcStatus> TakeAsync(
        OtlpSignal signal, ExportBody body, ExportFacts facts, TimeSpan? timeout, IPAddress? sender,
        RequestMetadata? metadata, CancellationToken gone)
    {
        if (host.Events.SpoolTrouble is { } trouble)
            return new RpcStatus(RpcCode.ResourceExhausted, $"the spool cannot accept data: {trouble}", RetryAfter);
        if (host.Events.HeldSources.Backlogged.TryGetValue(host.Id, out var full))
            return new RpcStatus(RpcCode.ResourceExhausted, $"the backlog of {full} is full", RetryAfter);
        var digest = intake.DigestOf(RequestHeaders.IdentityOf(metadata), "otlp", signal.ToString(), body.Bytes);
        var push = intake.Join(digest);
        if (push is null)
        {
            var length = body.Bytes.Length;
            var (bytes, share) = body.Detach();
            var batch = new TelemetryBatch(signal, bytes, length, facts)
            {
                // A dual-stack socket reports IPv4 addresses as IPv4-mapped IPv6 addresses.
                Sender = sender?.IsIPv4MappedToIPv6 == true ? sender.MapToIPv4() : sender,
                Metadata = metadata,
            };
            push = new ReceivedPush(digest, [batch], share, facts.Items, unwanted: 0)
            {
                Parts = IsOnlyForwarded(signal) ? null : new ExportSplitter(batch, _parts),
            };
            if (!intake.TryPost(push))
            {
                batch.Dispose();
                share.Dispose();
                return new RpcStatus(RpcCode.Unavailable, "too many requests are waiting for the pipeline", RetryAfter);
            }
        }

        var wait = timeout < DurableTimeout ? timeout.Value : DurableTimeout;
        if (!await IsDurableAsync(push, wait, gone))
            return new(RpcCode.Unavailable, "the pipeline is too slow: the data is not stored yet", RetryAfter);
        // If a component has rejected the request, answer with a status that is not retried, because other destinations
        // have already stored the data.
        return push.Batches is [TelemetryBatch { Metadata.Refusal: { } refusal }]
            ? new RpcStatus(RpcCode.InvalidArgument, refusal) : new RpcStatus(RpcCode.Ok, "");
    }

    private async ValueTask<bool> IsDurableAsync(ReceivedPush push, TimeSpan wait, CancellationToken gone)
    {
        try
        {
            return await push.Outcome.WaitAsync(wait, host.Time, gone);
        }
        catch (Exception over) when (over is TimeoutException or OperationCanceledException)
        {
            return intake.Leave(push, gone.IsCancellationRequested);
        }
    }
}

using System.Buffers;
using System.Collections.Concurrent;
using Google.Protobuf;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Components;

namespace Weir.Support.Otlp;

/// <summary>The end of a pipeline of telemetry: keeps every request, read by another implementation, and completes its
/// checkpoint at once.</summary>
public sealed class CollectingTelemetry : ITelemetryReceiver
{
    private readonly Signals _signals = new();
    private readonly List<IMessage> _requests = [];

    /// <summary>How each batch counts in the ledger.</summary>
    public ConcurrentQueue<string> Arrivals { get; } = new();

    public IReadOnlyList<LogRecord> Records =>
    [
        .. All<LogsRequest>().SelectMany(request => request.ResourceLogs).SelectMany(one => one.ScopeLogs)
            .SelectMany(scope => scope.LogRecords),
    ];

    public IReadOnlyList<Metric> Metrics =>
    [
        .. All<MetricsRequest>().SelectMany(request => request.ResourceMetrics).SelectMany(one => one.ScopeMetrics)
            .SelectMany(scope => scope.Metrics),
    ];

    public IReadOnlyList<Span> Spans =>
    [
        .. All<TracesRequest>().SelectMany(request => request.ResourceSpans).SelectMany(one => one.ScopeSpans)
            .SelectMany(scope => scope.Spans),
    ];

    public IReadOnlyList<T> All<T>()
        where T : IMessage
    {
        lock (_requests) return [.. _requests.OfType<T>()];
    }

    public Task UntilAsync(string what, Func<CollectingTelemetry, bool> holds) =>
        _signals.UntilAsync(what, () => holds(this));

    public IInlet<TelemetryBatch> Open() => new Inlet(this);

    public static IMessage Parse(OtlpSignal signal, ReadOnlySpan<byte> request) => signal switch
    {
        OtlpSignal.Logs => LogsRequest.Parser.ParseFrom(request),
        OtlpSignal.Metrics => MetricsRequest.Parser.ParseFrom(request),
        _ => TracesRequest.Parser.ParseFrom(request),
    };

    /// <summary>A batch of a request that another implementation wrote.</summary>
    public static TelemetryBatch Batch(OtlpSignal signal, IMessage request)
    {
        var length = request.CalculateSize();
        var bytes = ArrayPool<byte>.Shared.Rent(length + 1);
        request.WriteTo(bytes.AsSpan(0, length));
        return ExportRequest.TryInspect(signal, bytes.AsSpan(0, length), out var facts, out var fault)
            ? new TelemetryBatch(signal, bytes, length, facts) : throw new InvalidDataException(fault);
    }

    private void Take(TelemetryBatch batch)
    {
        Arrivals.Enqueue(batch.Arrival);
        lock (_requests) _requests.Add(Parse(batch.Signal, batch.Request));
        batch.Dispose();
        _signals.Raise();
    }

    private sealed class Inlet(CollectingTelemetry owner) : ITelemetryInlet
    {
        public ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            owner.Take(batch);
            return ValueTask.CompletedTask;
        }

        public void Dispose()
        {
        }
    }
}

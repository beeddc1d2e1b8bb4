using Weir.Node.Collect.OpenTelemetry.Sampling;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Sampling;
using Weir.Routing.Pipeline.Telemetry;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Collect.OpenTelemetry.Sampling;

/// <summary>The custody of spans until their trace is decided.</summary>
[Trait("Kind", "Slow")]
public sealed class TailSamplerTests
{
    private const string Id = "otelcol.processor.tail_sampling.t";

    private static readonly TimeSpan Long = TimeSpan.FromHours(1);
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(300);

    private readonly RecordingHost _host = new(Id);
    private readonly MemorySpool _spool = new();
    private readonly CollectingTelemetry _receiver = new();

    [Fact]
    public async Task Traces_with_an_error_are_kept_whole_and_others_dropped()
    {
        await RunAsync(Short, async sampler =>
        {
            await SendAsync(sampler, Span(1, "a"), Span(2, "b"));
            await SendAsync(sampler, Span(1, "c", isFailed: true));
            await _receiver.UntilAsync("two spans", receiver => receiver.Spans.Count == 2);
            await UntilEmptyAsync();
        });

        Assert.Equal(["a", "c"], _receiver.Spans.Select(span => span.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task The_decision_counts_no_span_as_read_or_sent()
    {
        await RunAsync(Short, async sampler =>
        {
            await SendAsync(sampler, Span(1, "a", isFailed: true), Span(2, "b"));
            await _receiver.UntilAsync("a span", receiver => receiver.Spans.Count == 1);
            await UntilEmptyAsync();
        });

        Assert.Equal([LedgerOutcome.Again], _receiver.Arrivals);
        Assert.Equal(0, _host.Events.Metrics.Sum("otelcol_exporter_sent_spans_total"));
    }

    [Fact]
    public async Task What_waits_for_a_decision_survives_a_restart_with_all_that_was_known()
    {
        await RunAsync(Long, async sampler =>
        {
            await SendAsync(sampler, Span(1, "a"), Span(2, "b"));
            await SendAsync(sampler, Span(1, "c", isFailed: true));
            await UntilStoredAsync(3);
        });
        Assert.Empty(_receiver.Spans);

        await RunAsync(Short, async _ =>
        {
            await _receiver.UntilAsync("two spans", receiver => receiver.Spans.Count == 2);
            await UntilEmptyAsync();
        });

        Assert.Equal(["a", "c"], _receiver.Spans.Select(span => span.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Logs_do_not_wait_for_a_decision()
    {
        await RunAsync(Long, async sampler =>
        {
            using var inlet = sampler.Open();
            await inlet.SendAsync(TelemetryText.Batch(OtlpSignal.Logs, "{'body':{'stringValue':'a'}}"), default);
        });

        Assert.Equal("a", Assert.Single(_receiver.Records).Body.StringValue);
        Assert.Empty(_spool.Fragments);
    }

    [Fact]
    [Provokes("telemetry.sampling_full")]
    public async Task Undecided_spans_in_half_of_the_spool_make_senders_wait_and_it_says_so()
    {
        await RunAsync(Long, async sampler =>
        {
            await SendAsync(sampler, Span(1, "a"));
            await UntilStoredAsync(1);
            _spool.BytesMax = _spool.Fragments[0].Body.Length * 3 / 2;
            await _host.FaultAsync("telemetry.sampling_full");

            var sending = SendAsync(sampler, Span(2, "b"));
            Assert.False(sending.IsCompleted);

            _spool.BytesMax = long.MaxValue;
            await sending;
            await UntilStoredAsync(2);
        });
    }

    private static OtlpMessage Span(byte trace, string name, bool isFailed = false)
    {
        var span = new OtlpMessage();
        span.SetBytes(1, new byte[] { 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, trace });
        span.SetText(5, name);
        span.SetFixed64(7, 1);
        if (isFailed) span.GetOrAdd(15).SetVarint(3, 2);
        return span;
    }

    private static async Task SendAsync(TailSampler sampler, params OtlpMessage[] spans)
    {
        var request = new OtlpMessage();
        var scope = request.Add(1).Add(2);
        foreach (var span in spans) scope.Add(2, span);
        using var inlet = sampler.Open();
        await inlet.SendAsync(new TelemetryBatch(OtlpSignal.Traces, request), default);
    }

    /// <summary>Runs a node's delivery path with a sampler, over the spool of the one before.</summary>
    private async Task RunAsync(TimeSpan wait, Func<TailSampler, Task> body)
    {
        await using var delivery = new NodeDelivery(
            _spool, new LabelSets(), _host.Events, TimeProvider.System, new Random(1));
        await delivery.StartAsync(default);
        var sampler = new TailSampler(_host, delivery);
        await sampler.ApplyAsync((object)new TailSamplingOptions
        {
            DecisionWait = wait,
            Policies =
            [
                new TracePolicyOptions
                {
                    Name = "errors", Kind = TracePolicyKind.StatusCode, StatusCode = new() { Codes = ["ERROR"] },
                },
            ],
            Output = new TelemetryOutputOptions { Traces = [_receiver], Logs = [_receiver] },
        }, default);
        using var stop = new CancellationTokenSource();
        var running = sampler.RunAsync(stop.Token);
        await body(sampler);
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await sampler.DisposeAsync();
    }

    private Task UntilStoredAsync(int spans) => UntilAsync(
        $"{spans} spans in the spool", () => _spool.Fragments.Sum(fragment => fragment.Facts.Entries) == spans);

    private Task UntilEmptyAsync() => UntilAsync("an empty spool", () => _spool.Fragments.Count == 0);

    private async Task UntilAsync(string what, Func<bool> holds)
    {
        var signals = new Signals();
        _spool.Committed = () =>
        {
            signals.Raise();
            return ValueTask.CompletedTask;
        };
        await signals.UntilAsync(what, holds);
    }
}

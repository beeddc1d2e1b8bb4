using System.Text;
using System.Threading.Channels;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OperatingSystem.Logging;

/// <summary>Sends Weir's own log lines to the receivers of <c>logging.write_to</c>.</summary>
/// <remarks>This source applies no backpressure, because a log that waited for its own delivery could stop the node.
/// When the queue is full, the oldest lines are dropped and counted. Messages that the receivers' stages log about
/// these lines are not sent again, which would loop forever. Messages that the destinations log are sent, and are
/// throttled like all others.</remarks>
internal sealed class OwnLogSource
{
    /// <summary>The capacity of the queue, in lines.</summary>
    public const int LinesMax = 1000;

    /// <summary>True while this thread runs the synchronous part of the receivers, that is, their stages and
    /// rules.</summary>
    [ThreadStatic]
    private static bool _isSending;

    private readonly Channel<(LogSeverity Severity, string Line)> _lines;
    private readonly TimeProvider _time;
    private readonly LabelSet[] _labels;
    private readonly Losses _losses;
    private volatile IReadOnlyList<ILogsReceiver> _receivers = [];

    public OwnLogSource(ProcessLog log, LabelSets labelSets, TimeProvider time, MetricRegistry metrics)
    {
        _time = time;
        _labels = [.. Enum.GetValues<LogSeverity>().Select(severity => labelSets.Of([
            new Label("component", "weir"), new Label("level", severity.ToString().ToLowerInvariant())]))];
        var lost = metrics.Counter("weir_own_log_lines_dropped_total",
            "Lines of Weir's own log dropped because the logging.write_to receivers were full or failed.").With();
        _lines = Channel.CreateBounded<(LogSeverity, string)>(
            new BoundedChannelOptions(LinesMax) { FullMode = BoundedChannelFullMode.DropOldest },
            _ => lost.Increment());
        _losses = new Losses(lost);
        log.Written = (severity, line) =>
        {
            if (_receivers.Count > 0 && !_isSending) _lines.Writer.TryWrite((severity, line));
        };
    }

    public IReadOnlyList<ILogsReceiver> Receivers
    {
        set => _receivers = value;
    }

    /// <summary>Sends queued lines until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        using var inlet = new FanOut(() => _receivers);
        while (await WaitAsync(inlet, cancel))
        {
            var batch = new LogBatch(16 * 1024, 64) { Losses = _losses };
            while (batch.Count < LinesMax && _lines.Reader.TryRead(out var next))
            {
                var now = UnixNanoseconds.Of(_time.GetUtcNow()) + batch.Count;
                batch.Add(now, _labels[(int)next.Severity], Encoding.UTF8.GetBytes(next.Line), resume: 0);
            }

            await StartSending(inlet, batch, cancel);
        }
    }

    /// <summary>Waits for a line. While stages hold lines, an empty batch each second lets them time out.</summary>
    private async ValueTask<bool> WaitAsync(FanOut inlet, CancellationToken cancel)
    {
        if (!inlet.HoldsLines) return await _lines.Reader.WaitToReadAsync(cancel);
        using var second = new CancellationTokenSource(TimeSpan.FromSeconds(1), _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, second.Token);
        await Supervision.EndedAsync(_lines.Reader.WaitToReadAsync(either.Token).AsTask());
        cancel.ThrowIfCancellationRequested();
        return true;
    }

    private static ValueTask StartSending(FanOut inlet, LogBatch batch, CancellationToken cancel)
    {
        _isSending = true;
        try
        {
            return inlet.SendAsync(batch, cancel);
        }
        finally
        {
            _isSending = false;
        }
    }

    private sealed class Losses(Metric lost) : ILossCounter
    {
        public string Source => "logging";

        public void GiveUp(int lines) => lost.Add((long)lines);
    }
}

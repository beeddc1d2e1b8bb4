using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Stdin;

/// <summary><c>loki.source.stdin</c>: reads lines from standard input, as in <c>cat app.log | weir promtail
/// -stdin</c>.</summary>
/// <param name="open">Opens the input.</param>
/// <param name="isDelivered">Returns whether all data in the spool has been delivered.</param>
/// <param name="end">Called when the input has ended and is delivered.</param>
internal sealed class StdinSource(
    IComponentHost host, ISourcePositions positions, Func<Stream> open, Func<bool> isDelivered, Action end)
    : Component<StdinSourceOptions>(host), ILossCounter
{
    /// <summary>Longer lines are split.</summary>
    private const int LineBytesMax = LogBatch.ArenaDefault;

    /// <summary>The interval at which the source checks whether all lines are delivered, once the input has ended. The
    /// source also waits before the first check, because stored lines appear in a lane's backlog only after a short
    /// delay.</summary>
    private static readonly TimeSpan DeliveryPoll = TimeSpan.FromMilliseconds(250);

    private readonly SourceKey _key = new(host.Id, "stdin");
    private readonly byte[] _buffer = new byte[LineBytesMax];
    private int _used;
    private long _last;
    private long _sequence;
    private volatile StdinSourceOptions _options = new();

    string ILossCounter.Source => Id;

    void ILossCounter.GiveUp(int lines) => Events.Ledger.Missed(Id, "given_up", lines);

    public override async Task RunAsync(CancellationToken cancel)
    {
        using var inlet = new FanOut(() => _options.ForwardTo) { Source = Host };
        await using var bytes = open();
        Host.Report(HealthState.Healthy, "reading standard input");
        _sequence = (await positions.ResumeAsync(_key, cancel))?.Offset ?? 0;
        // A terminal read cannot be cancelled, so a stop abandons the read and its buffer.
        var input = await Utf8Input.OpenAsync(bytes, LineBytesMax, cancel).WaitAsync(cancel);
        using var handOver = new HandOverTime(cancel);
        try
        {
            while (true)
            {
                var reading = input.ReadAsync(_buffer.AsMemory(_used), cancel).AsTask();
                await inlet.ReleaseUntilAsync(reading, Time, cancel);
                var read = await reading.WaitAsync(cancel);
                if (read == 0) break;
                _used += read;
                await SendAsync(inlet, isOver: false, handOver.Token);
                cancel.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            // Also after a stop or a failure, send the incomplete last line and the lines that stages hold. A pipe
            // cannot be read again, so they would otherwise be lost.
            await SendAsync(inlet, isOver: true, handOver.Token);
            await inlet.ReleaseAsync(ending: true, handOver.Token);
        }

        Host.Report(HealthState.Exited, "standard input has ended");
        await positions.ResumeAsync(_key, cancel); // waits until all lines are stored
        do await Task.Delay(DeliveryPoll, Time, cancel);
        while (!isDelivered());
        end();
    }

    protected override ValueTask ApplyAsync(StdinSourceOptions options, CancellationToken cancel)
    {
        _options = options;
        return ValueTask.CompletedTask;
    }

    private async ValueTask SendAsync(FanOut inlet, bool isOver, CancellationToken cancel)
    {
        var batch = TakeLines(isOver);
        if (batch.Count == 0)
        {
            batch.Dispose();
            return;
        }

        try
        {
            batch.Checkpoint = positions.Begin(new SourcePosition(_key, ++_sequence, ""));
        }
        catch (PositionLostException)
        {
            FanOut.Abandon(batch);
            throw;
        }

        await inlet.SendAsync(batch, cancel);
    }

    /// <param name="isOver">Whether the input has ended, so that a last line needs no line break.</param>
    private LogBatch TakeLines(bool isOver)
    {
        var batch = new LogBatch { Losses = this };
        var labels = Labels.Of(_options.Labels.Count > 0
            ? _options.Labels : new Dictionary<string, string> { ["job"] = "stdin" });
        var now = UnixNanoseconds.Of(Time.GetUtcNow());
        ReadOnlySpan<byte> left = _buffer.AsSpan(0, _used);
        while (!left.IsEmpty)
        {
            var length = left.IndexOf((byte)'\n');
            var hasBreak = length >= 0;
            if (!hasBreak && !isOver && left.Length < _buffer.Length) break;
            if (!hasBreak) length = left.Length;
            // Loki deduplicates equal lines with equal timestamps, so each line gets a unique timestamp.
            _last = ArrivalTime.GetNext(_last, now);
            var line = left[..length].TrimEnd((byte)'\r');
            // Loki rejects invalid UTF-8, so such bytes are replaced.
            if (TextRepair.RepairUtf8(line) is { } repaired) line = repaired;
            if (line.Length > 0) batch.Add(_last, labels, line, resume: 0);
            left = left[(hasBreak ? length + 1 : length)..];
        }

        left.CopyTo(_buffer);
        _used = left.Length;
        return batch;
    }
}

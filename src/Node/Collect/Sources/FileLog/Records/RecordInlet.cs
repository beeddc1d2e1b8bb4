using System.Collections.Concurrent;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.Sources.FileLog.Records;

/// <summary>Converts the lines of a file source to log records, and forwards them. The instance survives
/// reloads.</summary>
internal sealed class RecordReceiver(IComponentHost host) : ILogsReceiver
{
    // A pool with one writer for each concurrent conversion, so that an idle file holds no buffer.
    private readonly ConcurrentQueue<RecordWriter> _writers = new();
    private volatile RecordSetting? _setting;

    public RecordEvents Events { get; } = new(host);

    /// <summary>Must be set before the first lines arrive. Inlets pick up a change at their next batch.</summary>
    public RecordSetting Setting
    {
        get => _setting!;
        set => _setting = value;
    }

    public ILogsInlet Open() => new RecordInlet(this, host.Time);

    public RecordWriter RentWriter() => _writers.TryDequeue(out var writer) ? writer : new RecordWriter();

    public void Return(RecordWriter writer) => _writers.Enqueue(writer);
}

/// <summary>The component's current settings for building and forwarding records.</summary>
internal sealed record RecordSetting(RecordPlan Plan, Func<LineJoiner> CreateJoiner, TelemetryOutputOptions Output);

/// <summary>Converts the lines of one file to records. Runs on the loop that reads the file.</summary>
/// <remarks>The lines of an unfinished record are held, and the position stays before them. All earlier lines are sent,
/// and no later ones, so a crash neither loses nor duplicates a record.</remarks>
internal sealed class RecordInlet(RecordReceiver owner, TimeProvider time) : ILogsInlet
{
    /// <summary>Memory limit for held lines. Above it, incomplete records are flushed.</summary>
    public const int HeldBytesMax = 4 * 1024 * 1024;

    private const int HeldBytesFirst = 4096;
    private const int HeldLinesFirst = 16;

    private readonly TelemetryFanOut _next = new(() => owner.Setting.Output);
    private RecordSetting _setting = owner.Setting;
    private LineJoiner _joiner = owner.Setting.CreateJoiner();
    private RecordOrigin? _file;
    private LogBatch? _held;
    private Checkpoint? _heldBack; // the last batch's checkpoint, while lines are held
    private long _firstHeldAt;
    private long _lastHeldAt;
    private bool _isBacklog;

    public bool HoldsLines => _held is not null || _next.HoldsLines;

    public async ValueTask SendAsync(LogBatch batch, CancellationToken cancel)
    {
        _isBacklog = batch.Checkpoint?.HasOldLines == true;
        var before = _held;
        TelemetryBatch? records = null;
        int dropped;
        try
        {
            records = Take(batch, out dropped);
        }
        finally
        {
            if (records is null) FanOut.Abandon(batch);
        }

        _heldBack = _held is null ? null : batch.Checkpoint?.HeldBackTo(_held[0].Resume);
        ((IBatch)batch).HandOver(records);
        await SendOnAsync(records, dropped, cancel);
        // Start the flush timeout of the held lines only after the send. While the send waits under backpressure, the
        // rest of their record cannot be read.
        _lastHeldAt = time.GetTimestamp();
        if (_held != before) _firstHeldAt = _lastHeldAt;
    }

    public async ValueTask ReleaseAsync(bool ending, CancellationToken cancel)
    {
        if (_held is { } lines
            && (ending || _joiner.IsDue(time.GetElapsedTime(_firstHeldAt), time.GetElapsedTime(_lastHeldAt))))
        {
            var records = Convert(lines, lines.Count, out var dropped);
            records.Checkpoint = _heldBack?.NextReleased();
            lines.Dispose();
            (_held, _heldBack, _joiner) = (null, null, _setting.CreateJoiner());
            await SendOnAsync(records, dropped, cancel);
        }

        await _next.ReleaseAsync(ending, cancel);
    }

    public void Dispose()
    {
        _held?.Dispose();
        _held = null;
        _next.Dispose();
    }

    private static LogBatch Copy(LogBatch lines, int from, LogBatch? target)
    {
        target ??= new LogBatch(HeldBytesFirst, HeldLinesFirst);
        foreach (ref var entry in lines.Entries[from..])
            target.Add(entry.Timestamp, entry.Labels, lines.Line(entry), entry.Resume);
        return target;
    }

    /// <summary>Returns the records that these lines complete, and holds the remaining lines.</summary>
    private TelemetryBatch Take(LogBatch batch, out int dropped)
    {
        var (before, seen) = (_held, _held?.Count ?? 0);
        if (owner.Setting is var setting && !ReferenceEquals(setting, _setting))
            (_setting, _joiner, _file, seen) = (setting, setting.CreateJoiner(), null, 0);
        var lines = before is null ? batch : Copy(batch, 0, before);
        var end = _joiner.FindEnd(lines, seen);
        if (end == 0 && before?.BytesHeld > HeldBytesMax) (end, _joiner) = (lines.Count, _setting.CreateJoiner());
        if (end > 0 || before is null) _held = end < lines.Count ? Copy(lines, end, null) : null;
        var records = Convert(lines, end, out dropped);
        if (before != _held) before?.Dispose();
        return records;
    }

    private TelemetryBatch Convert(LogBatch lines, int count, out int dropped)
    {
        var writer = owner.RentWriter();
        dropped = 0;
        if (count > 0)
        {
            _file ??= RecordOrigin.Create(lines[0].Labels, _setting.Plan.Attributes);
            var maker = new RecordMaker(_setting.Plan, _file, writer, owner.Events) { IsBacklog = _isBacklog };
            _joiner.Join(lines, count, maker);
            maker.Finish();
            dropped = maker.Dropped;
        }

        var records = writer.Finish();
        owner.Return(writer);
        records.Resume = count > 0 ? lines[0].Resume : null;
        return records;
    }

    private async ValueTask SendOnAsync(TelemetryBatch records, int dropped, CancellationToken cancel)
    {
        owner.Events.Dropped(records, dropped);
        var count = records.Count;
        // Drop an empty batch, unless a later stage holds lines. Such a stage must see every checkpoint, so that it can
        // delay the checkpoint until its lines are sent.
        if (count == 0 && !_next.HoldsLines) records.Dispose();
        else await _next.SendAsync(records, cancel);
        owner.Events.Accepted.Add(count);
    }
}

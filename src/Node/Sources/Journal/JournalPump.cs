using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources.Journal;

/// <summary>How lines are made of entries; swapped whole when arguments change.</summary>
internal sealed record JournalForm(JournalLabels Labels, bool AsJson);

/// <summary>Moves the lines of one open journal to the pipeline, one batch a read.</summary>
internal sealed class JournalPump(
    IComponentHost host, ISourcePositions positions, SourceKey source, IJournal journal, JournalLines lines,
    FanOut inlet, JournalMetrics metrics, Func<JournalForm> form, TimestampBacklog backlog, HangWatch hangs,
    JournalLosses losses)
{
    /// <summary>Stages that hold lines back are asked this often to let go of those whose time is over.</summary>
    private static readonly TimeSpan ReleaseInterval = TimeSpan.FromSeconds(1);

    /// <summary>The journal is looked at this often, should nothing tell of a change.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(30);

    /// <summary>Entries dropped in a row after which the position moves on: rules may drop nearly all.</summary>
    private const int DroppedMax = 10_000;

    /// <summary>While a send takes longer, journald may write entries and remove their file.</summary>
    private static readonly TimeSpan SendTimeMax = TimeSpan.FromSeconds(1);

    private long _saved;

    /// <summary>When the last entry that was handed on was stored; null: none was.</summary>
    public DateTimeOffset? Position { get; private set; }

    /// <summary>Runs until cancelled.</summary>
    /// <param name="check">Called periodically, to check that all files of the journal are readable.</param>
    /// <param name="atEnd">Called each time all entries are read. Returns true if it has moved back in the
    /// journal.</param>
    /// <exception cref="JournalException">It cannot be read on.</exception>
    public async Task RunAsync(Action check, Func<bool> atEnd, CancellationToken cancel)
    {
        for (var checkedAt = host.Time.GetTimestamp(); ;)
        {
            cancel.ThrowIfCancellationRequested();
            if (!await ReadAsync(cancel))
            {
                lines.Refresh();
                continue;
            }

            if (atEnd()) continue;
            backlog.NoteContact();
            backlog.NoteWaiting();
            if (inlet.HoldsLines) await inlet.ReleaseAsync(ending: false, cancel);
            await journal.WaitAsync(inlet.HoldsLines ? ReleaseInterval : LookInterval, cancel);
            if (host.Time.GetElapsedTime(checkedAt) < LookInterval) continue;
            checkedAt = host.Time.GetTimestamp();
            check();
        }
    }

    /// <returns>True at the journal's end. After a long wait for the pipeline, that end is out of date.</returns>
    private async ValueTask<bool> ReadAsync(CancellationToken cancel)
    {
        LogBatch? batch = new();
        try
        {
            var (labels, asJson) = form();
            var isEnd = hangs.Watch(() => lines.Fill(batch, labels, asJson));
            metrics.Add(lines.TakeCounts());
            if (lines.TakeGap() is { } gap)
                losses.Report(source, gap, batch.Count > 0 ? batch.Entries[0].Timestamp : lines.LastTimestamp * 1000);
            if (batch.Count > 0) backlog.NoteSending(batch.Entries[0].Timestamp);
            else if (!isEnd) backlog.NoteSending(lines.LastTimestamp * 1000);
            var place = lines.Place;
            if (batch.Count == 0 && (place?.Index ?? 0) - _saved < DroppedMax) return isEnd;
            if (place is not null) batch.Checkpoint = positions.Begin(place.ToPosition(source));
            var filled = batch;
            batch = null;
            var sentAt = host.Time.GetTimestamp();
            await inlet.SendAsync(filled, cancel);
            _saved = place?.Index ?? 0;
            Position = DateTimeOffset.UnixEpoch.AddMicroseconds(lines.LastTimestamp);
            return isEnd && host.Time.GetElapsedTime(sentAt) < SendTimeMax;
        }
        finally
        {
            batch?.Dispose();
        }
    }
}

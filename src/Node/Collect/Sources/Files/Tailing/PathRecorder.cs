using System.Collections.ObjectModel;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Keeps the <see cref="PathRecord"/> of a tail up to date. A tail that keeps up writes it only once.
/// </summary>
/// <param name="stored">The record of an earlier run.</param>
internal sealed class PathRecorder(TailedPath path, Generations files, PathFolder folder, PathRecord? stored)
{
    /// <summary>How long lines must wait for the pipeline before they are recorded as a backlog. Shorter waits are
    /// normal for a busy file.</summary>
    public static readonly TimeSpan BacklogAfter = TimeSpan.FromSeconds(1);

    private IReadOnlyDictionary<long, long> _ends = stored?.Ends ?? ReadOnlyDictionary<long, long>.Empty;
    private LabelSet? _labels;
    private string? _oldFolder;
    private long? _measuredAt; // when the backlog began or was last measured; null while there is none
    private bool _isForgotten;
    private ResumePoints? _points;

    /// <summary>Called when the tail has read all available lines.</summary>
    public void NoteCaughtUp()
    {
        foreach (var file in files)
        {
            // Lower a recorded end offset that lies beyond the file's real end. For an archive it was an estimate, and
            // for a rewritten file it belongs to the earlier content.
            if (_ends.Count > 0 && file.IsAtEnd && _ends.GetValueOrDefault(file.Sequence) > file.Cursor.Offset)
                Write(new Dictionary<long, long>(_ends) { [file.Sequence] = file.Cursor.Offset });
        }

        // Keep tracking the backlog while a deleted file is open, because a stop would lose its lines until they are
        // durable.
        if (files.HasDeleted)
        {
            TryNoteBacklog();
            return;
        }

        _measuredAt = null;
        path.DeletedBytes = 0;
        Update();
    }

    /// <summary>Records the backlog. Called while lines wait for the pipeline.</summary>
    /// <returns>False if it is too early: call it again after <see cref="BacklogAfter"/>.</returns>
    public bool TryNoteBacklog()
    {
        _measuredAt ??= path.Setting.Time.GetTimestamp();
        if (!path.IsOver(BacklogAfter, _measuredAt.Value)) return false;
        _measuredAt = path.Setting.Time.GetTimestamp();
        var ends = new Dictionary<long, long>();
        var (deleted, isNew) = (0L, false);
        foreach (var file in files)
        {
            var (facts, durable) = (file.IsGone ? file.File.Facts : file.File.Peek(), FindDurable(file));
            var end = MeasureIntactEnd(file, facts.Size);
            if (end <= durable) continue;
            ends[file.Sequence] = end;
            isNew |= _ends.GetValueOrDefault(file.Sequence) <= durable;
            if (facts.Links == 0) deleted += end - durable;
        }

        path.DeletedBytes = deleted;
        UpdatePoints();
        if (isNew) Write(ends);
        else Update();
        return true;
    }

    /// <summary>Writes the record if the labels or the folder of rotated files have changed.</summary>
    public void Update()
    {
        if (!path.Labels.Equals(_labels) || folder.OldFolder != _oldFolder) Write(_ends);
    }

    /// <summary>Stores the <see cref="ResumePoints"/> of the current file, if reading has passed a new one.</summary>
    public void UpdatePoints()
    {
        var file = files.Current;
        if (file is null || file.Phase != ReadPhase.Reading || file.IsGone || file.File.IsCompressed) return;
        var known = _points?.Sequence == file.Sequence ? _points : null;
        if (file.Cursor.Offset < (known?.End ?? 0) + ResumePoints.StepBytes) return;
        var points = (known ?? new ResumePoints(file.Sequence, [])).Advance(file.File.Content, file.Cursor.Offset);
        // Discard the new resume points if the file was rewritten since the last read, because their checksums would
        // cover lines that were never sent.
        if (file.Seen?.IsIn(file.File) != true) return;
        _points = points;
        var row = new SourcePosition(path.PointsKey, points.End, points.Format());
        if (known is null && path.Setting.Positions.Find(row.Source)?.Context == row.Context) return;
        path.Setting.Positions.Begin(row).Release();
    }

    /// <summary>Stores how much of each file is unread. Must be called at a stop, before the files are
    /// closed.</summary>
    public void Save()
    {
        if (_isForgotten) return;

        // Weir cannot read its own last lines, and the kubelet deletes them with the pod. Without this allowance, a
        // rollout would report a loss.
        var allowedBytes = KubeletLog.IsOfOwnPod(path.Name) ? KubeletLog.StopLogBytesMax : 0;
        var ends = new Dictionary<long, long>();
        foreach (var file in files)
        {
            // Query the current size only for files that inotify watches. The others may be on a network mount that
            // hangs, which must not delay the stop.
            var facts = file.File.IsWatched && !file.IsGone ? file.File.Peek() : file.File.Facts;
            var durable = FindDurable(file);
            var end = file.File.IsWatched ? MeasureIntactEnd(file, facts.Size)
                : file.IsBegun && file.IsAtEnd ? file.Cursor.Offset
                : Math.Max(file.MeasureEnd(facts.Size), _ends.GetValueOrDefault(file.Sequence));
            if (end > durable + allowedBytes) ends[file.Sequence] = end;
            if (facts.Links > 0) continue;
            if (end > file.Cursor.Offset || (end > durable && path.DeletedBytes > 0))
                path.Warn("a deleted file is closed with unread lines", new LogField("bytes", end - durable));
            else if (facts.Size == durable && file.Cursor.Offset == durable)
                // Mark a fully read, deleted file as done, so that the next start does not report it as lost.
                file.TryFinish(out _);
        }

        if (ends.Count + _ends.Count > 0) Write(ends);
        else Update();
    }

    /// <summary>Removes the record of a path that is no longer followed.</summary>
    public void Forget()
    {
        _isForgotten = true;
        path.Setting.Positions.Forget(path.RecordKey);
        if (_points is not null || path.Setting.Positions.Find(path.PointsKey) is not null)
            path.Setting.Positions.Forget(path.PointsKey);
    }

    /// <summary>Returns the offset up to which a generation has lines. If the file was overwritten unnoticed, returns
    /// the read offset, because the new size says nothing about unread lines.</summary>
    private static long MeasureIntactEnd(Generation file, long size)
    {
        var (end, offset) = (file.MeasureEnd(size), file.Cursor.Offset);
        return end > offset && file.IsBegun && !file.HasBacklog && !file.CheckIntact() ? offset : end;
    }

    private long FindDurable(Generation file) => path.Setting.Positions.Find(file.Key)?.Offset ?? 0;

    private void Write(IReadOnlyDictionary<long, long> ends)
    {
        var isFirst = _labels is null;
        _ends = ends;
        _labels = path.Labels;
        _oldFolder = folder.OldFolder;
        var sightings = new Dictionary<long, Sighting>();
        foreach (var file in files)
        {
            if (ends.ContainsKey(file.Sequence) && FindDurable(file) == 0 && file.Seen?.Tail.Length > 0)
                sightings[file.Sequence] = file.Seen;
        }

        var context = new PathRecord(ends, _oldFolder, _labels.Labels.ToArray()) { Sightings = sightings }.Format();
        if (isFirst && path.Setting.Positions.Find(path.RecordKey)?.Context == context) return;
        path.Setting.Positions.Begin(new SourcePosition(path.RecordKey, path.UnixNow, context)).Release();
    }
}

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Decides when a last line without a line feed is sent. A buffered writer stops in the middle of a line, so
/// silence alone does not show that the line is complete.</summary>
internal sealed class LastLine(TailedPath path)
{
    // Buffers are flushed in multiples of this size. If a file of such a size was closed, its writer was probably
    // killed, or it is a copy of a log that is still being written.
    private const int BlockBytes = 4096;

    private readonly FileTailSetting _setting = path.Setting;
    private (Generation File, long ChangedAt, long Since)? _closed;

    /// <summary>Whether the line should be sent now. In a damaged compressed file, it is never sent. Must be called
    /// before each read.</summary>
    public bool IsDue(Generation file)
    {
        if (file.File.IsCompressed) return file.File.Content.IsComplete;
        if (_setting.FlushAfter is { } quiet && path.IsOver(quiet, file.ChangedAt)) return true;
        if (file.IsReplaced) return path.IsOver(_setting.Timings.PartialQuiet, file.ChangedAt);
        NoteWriter(file);
        return FindDelay(file) <= TimeSpan.Zero;
    }

    /// <returns>The time until the last line of a file that its writer has closed is due. Null if the writer may still
    /// have it open.</returns>
    public TimeSpan? FindDelay(Generation file) => _closed?.File == file
        ? _setting.Timings.ClosedQuiet - _setting.Time.GetElapsedTime(_closed.Value.Since) : null;

    private void NoteWriter(Generation file)
    {
        var isClosed = _setting.FlushesClosed && file.File.IsClosedByWriter && file.File.Facts.Size % BlockBytes != 0;
        if (!isClosed) _closed = null;
        else if (_closed?.File != file || _closed.Value.ChangedAt != file.ChangedAt)
            _closed = (file, file.ChangedAt, _setting.Time.GetTimestamp());
    }
}

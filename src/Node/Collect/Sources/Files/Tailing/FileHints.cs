using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Reports hints about a path's content, such as a wrong encoding or a missing line feed, once the tail has
/// caught up.</summary>
internal sealed class FileHints(TailedPath path, Generations files, LastLine lastLine)
{
    private readonly FileTimings _timings = path.Setting.Timings;
    private readonly MountedFile _mount = new(path);
    private long _invalidBytes;
    private long _zeroBytes;
    private (Fault Hint, long At)? _encoding;
    private (Generation File, long Offset, long Since)? _waiting;

    private long Now => path.Setting.Time.GetTimestamp();

    /// <summary>Updates the hint that is shown for the path. Called when the tail has caught up, before it
    /// waits.</summary>
    public void Update()
    {
        ReportDamage();
        var file = files.Current;
        var lineEnd = IsWaiting(file) ? FileFaults.LineIncomplete.Create() : null;
        var encoding = FindEncodingHint(file);
        path.ShowHint(_mount.FindFault(file) ?? path.Doubt ?? encoding ?? lineEnd);
    }

    /// <summary>Reports a damaged archive only after it has stopped changing, because it may still be being
    /// written.</summary>
    private void ReportDamage()
    {
        foreach (var file in files)
        {
            if (file.IsGone || file.IsDamageCounted || file.File.Content.Damage is null) continue;
            if (!path.IsOver(_timings.PartialQuiet, file.ChangedAt)) continue;
            file.IsDamageCounted = true;
            path.Counters.DecompressionErrors.Increment();
            if (!path.IsArchive) path.Review(new(FileFate.Unreadable, HadUnread: true), file.Read);
        }

        path.ReportDamage(files.Current is { IsDamageCounted: true } current ? current.File.Content.Damage : null);
    }

    private Fault? FindEncodingHint(Generation? file)
    {
        var (invalid, zeros) = (path.Counters.InvalidBytes, path.Counters.ZeroBytes);
        // Suspect UTF-16 if the last bytes read have scattered NUL bytes: every other byte of Latin text in UTF-16 is
        // zero. A run of three NUL bytes suggests a hole in the file instead.
        if (zeros > _zeroBytes && file is { Cursor.Format.UnitBytes: 1 } && file.Cursor.Tail.Count("\0"u8) > 1
            && file.Cursor.Tail.IndexOf("\0\0\0"u8) < 0) _encoding = (FileFaults.Utf16.Create(), Now);
        else if (invalid > _invalidBytes)
        {
            var name = file?.Cursor.Format?.Encoding?.WebName ?? "UTF-8";
            _encoding = (FileFaults.InvalidBytes.Create().With("encoding", name), Now);
        }
        else if (_encoding is var (_, at) && path.IsOver(_timings.EncodingHint, at)) _encoding = null;
        (_invalidBytes, _zeroBytes) = (invalid, zeros);
        return _encoding?.Hint;
    }

    private bool IsWaiting(Generation? file)
    {
        if (file is null || path.IsArchive || file.Cursor.Available <= 0) _waiting = null;
        else if (lastLine.FindDelay(file) > TimeSpan.Zero) _waiting = null; // the line is about to be sent
        else if (_waiting is not var (before, offset, since) || before != file || offset != file.Cursor.Offset)
            _waiting = (file, file.Cursor.Offset, Now);
        else if (path.IsOver(_timings.LineEndPatience, since))
        {
            // If only zero bytes follow, no incomplete line is waiting. They are space that the writer has
            // preallocated.
            Span<byte> next = stackalloc byte[sizeof(uint)];
            return next[..file.Cursor.Read(next, offset)].ContainsAnyExcept((byte)0);
        }

        return false;
    }
}

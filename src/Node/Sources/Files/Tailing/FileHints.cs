using Weir.Node.Sources.Files.Identity;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>Tells what is odd about the bytes of a path, when all that can be read of them is.</summary>
internal sealed class FileHints(TailedPath path, Generations files)
{
    public const string TruncatedWhileDown =
        "it was truncated while weir was down and no copy was found, so its last lines may be missing; "
        + "configure rotation to keep a copy in the same folder";

    private const string NoUtf8 =
        "invalid UTF-8 bytes are being replaced; set encoding, for example to \"windows-1252\"";

    private const string OtherEncoding = "invalid bytes are being replaced; check that encoding matches the file";

    private const string Utf16 =
        "it seems to be UTF-16 without a byte order mark; set encoding to \"utf-16le\" or \"utf-16be\"";

    private const string NoLineEnd =
        "the last line is incomplete; make the application end each line with a line feed and flush it";

    private readonly FileTimings _timings = path.Setting.Timings;
    private double _invalidBytes = path.Counters.InvalidBytes.Value;
    private double _zeroBytes = path.Counters.ZeroBytes.Value;
    private (string Hint, long At)? _encoding;
    private (Generation File, long Offset, long Since)? _waiting;

    private long Now => path.Setting.Time.GetTimestamp();

    public static string DescribeDoubtful(Sibling file) =>
        $"{file.Path} may be a copy with unread lines, or another log, and is not read; "
        + "if it is a copy, add it to the targets, and name future copies like app.log.1";

    public static string DescribeUnreadable(Sibling file) =>
        $"its rotated file {file.Path} may have unread lines and cannot be read; "
        + "add an uncompressed copy that weir's user can read to the targets";

    /// <summary>Called before the tail waits.</summary>
    public void Update()
    {
        ReportDamage();
        var file = files.Current;
        var lineEnd = IsWaiting(file) ? NoLineEnd : null;
        var encoding = FindEncodingHint(file);
        path.ShowHint(path.Doubt ?? encoding ?? lineEnd);
    }

    /// <summary>An archive that does not end as it should may still be written: it is an error when it stays
    /// so.</summary>
    private void ReportDamage()
    {
        foreach (var file in files)
        {
            if (file.IsGone || file.IsDamageCounted || file.File.Content.Damage is null) continue;
            if (!path.IsOver(_timings.PartialQuiet, file.ChangedAt)) continue;
            file.IsDamageCounted = true;
            path.Counters.DecompressionErrors.Increment();
            if (!path.IsArchive) path.ReportLoss(file.Cursor.Offset);
        }

        path.ReportDamage(files.Current is { IsDamageCounted: true } current ? current.File.Content.Damage : null);
    }

    private string? FindEncodingHint(Generation? file)
    {
        var (invalid, zeros) = (path.Counters.InvalidBytes.Value, path.Counters.ZeroBytes.Value);
        // Every other byte of Latin text in UTF-16 is zero. A hole in a file is not followed by more zeros.
        if (zeros > _zeroBytes && file is { Cursor.Format.UnitBytes: 1 } && file.Cursor.Tail.Count("\0"u8) > 1
            && file.Cursor.Tail.IndexOf("\0\0\0"u8) < 0) _encoding = (Utf16, Now);
        else if (invalid > _invalidBytes)
            _encoding = (file?.Cursor.Format?.Encoding is null ? NoUtf8 : OtherEncoding, Now);
        else if (_encoding is var (_, at) && path.IsOver(_timings.EncodingHint, at)) _encoding = null;
        (_invalidBytes, _zeroBytes) = (invalid, zeros);
        return _encoding?.Hint;
    }

    private bool IsWaiting(Generation? file)
    {
        if (file is null || path.IsArchive || file.Cursor.Available <= 0) _waiting = null;
        else if (_waiting is not var (before, offset, since) || before != file || offset != file.Cursor.Offset)
            _waiting = (file, file.Cursor.Offset, Now);
        else if (path.IsOver(_timings.LineEndPatience, since))
        {
            // Zero bytes are room that the writer has reserved.
            Span<byte> next = stackalloc byte[sizeof(uint)];
            return next[..file.Cursor.Read(next, offset)].ContainsAnyExcept((byte)0);
        }

        return false;
    }
}

namespace Weir.Protocol.Docker;

/// <summary>The parser state between two pieces of a raw stream, which is the unframed log of a container with a
/// terminal.</summary>
internal struct RawState
{
    /// <summary>Whether the next bytes continue a message whose timestamp has already been read.</summary>
    public bool IsInside { get; private set; }

    public bool IsTimed { get; private set; }

    public long Timestamp { get; private set; }

    public void Consume(scoped in DockerPiece piece)
    {
        IsInside = !piece.EndsMessage;
        IsTimed = piece.IsTimed;
        Timestamp = piece.Timestamp;
    }
}

/// <summary>Parses the log stream of a container with a terminal, in which messages follow each other with a timestamp
/// before each.</summary>
/// <remarks>Messages have no frames. A message ends after its line break; after 16 KiB if the same timestamp follows;
/// or before a later timestamp, at a place where the server can have inserted one (<see cref="LogOrigin"/>). Any other
/// timestamp is text that the container has printed, and stays in the line.</remarks>
internal static class DockerRawStream
{
    private const int TimestampBytes = 30; // the length of 2024-01-02T03:04:05.123456789Z
    private const int FractionAt = 19;

    // The length of the longest timestamp prefix: a timestamp with a UTC offset in place of the Z, and a space.
    private const int PrefixBytesMax = 36;

    /// <param name="ends">Whether the stream has ended, so that the remaining bytes are the last piece.</param>
    /// <returns>False when more bytes are needed.</returns>
    public static bool TryRead(
        ReadOnlySpan<byte> bytes, ref RawState state, LogOrigin origin, int lineBytesMax, bool ends,
        out DockerPiece piece)
    {
        piece = default;
        if (bytes.IsEmpty) return false;

        var (isTimed, timestamp, prefix) = (state.IsTimed, state.Timestamp, 0);
        if (!state.IsInside)
        {
            prefix = DockerPiece.ReadTimestamp(bytes, out timestamp);
            isTimed = prefix > 0;
            if (!isTimed && !ends && bytes.Length < PrefixBytesMax && !bytes.Contains((byte)'\n')) return false;
        }

        var content = bytes[prefix..];
        if (!TryFindEnd(
            content, isTimed, timestamp, origin, lineBytesMax, ends, out var length, out var endsMessage)) return false;

        var lineBreak = DockerPiece.LineBreakBytes(content[..length]);
        piece = new DockerPiece
        {
            Stream = DockerStream.Stdout,
            IsTimed = isTimed,
            Timestamp = timestamp,
            Content = content[..(length - lineBreak)],
            IsTerminated = lineBreak > 0,
            EndsMessage = endsMessage,
            Consumed = prefix + length,
        };
        return true;
    }

    /// <param name="length">Bytes of the piece's content, its line break included.</param>
    private static bool TryFindEnd(
        ReadOnlySpan<byte> content, bool isTimed, long timestamp, in LogOrigin origin, int lineBytesMax, bool ends,
        out int length, out bool endsMessage)
    {
        endsMessage = true;
        var lineBreak = content.IndexOf((byte)'\n');
        length = lineBreak < 0 ? content.Length : lineBreak + 1;
        if (isTimed && origin.Server != LogServer.Kubelet)
        {
            var later = origin.MayBeCut(timestamp) ? FindLater(content, length, timestamp, origin) : -1;
            if (later >= 0)
            {
                length = later;
                return true;
            }

            if (length > DockerPiece.FullBytes && IsFull(content, timestamp))
            {
                length = DockerPiece.FullBytes;
                return true;
            }
        }

        if (lineBreak >= 0 || ends) return true;

        // No line break has arrived yet. Return the content as a partial message once it exceeds the line limit, plus a
        // margin for a timestamp that has only partly arrived.
        endsMessage = false;
        return content.Length > Math.Max(lineBytesMax, DockerPiece.FullBytes) + PrefixBytesMax;
    }

    /// <summary>Whether the same line's timestamp appears again after a full 16 KiB piece.</summary>
    private static bool IsFull(ReadOnlySpan<byte> content, long timestamp) =>
        DockerPiece.ReadTimestamp(content[DockerPiece.FullBytes..], out var next) > 0 && next == timestamp;

    /// <param name="length">The length of the line in bytes. The content may continue with the next line.</param>
    /// <returns>The offset at which the timestamp of a later message begins, or -1 if there is none.</returns>
    private static int FindLater(ReadOnlySpan<byte> content, int length, long timestamp, in LogOrigin origin)
    {
        var after = origin.GetCutAfter(timestamp);
        var latest = DockerPiece.ReadTimestamp(content[length..], out var following) > 0 && following >= timestamp
            ? Math.Min(following, origin.Now) : origin.Now;
        var line = content[..Math.Min(length, DockerPiece.FullBytes + PrefixBytesMax)];
        for (var start = 0; start + TimestampBytes < line.Length; start++)
        {
            var skipped = line[(start + FractionAt)..].IndexOf((byte)'.');
            if (skipped < 0) break;

            start += skipped;
            // Servers write a fraction of nine digits, followed by their time zone.
            if (DockerPiece.ReadTimestamp(line[start..], out var next) is TimestampBytes + 1 or PrefixBytesMax
                && next > after && next <= latest) return start;
        }

        return -1;
    }
}

using Weir.Protocol.Batches;

namespace Weir.Protocol.Syslog;

/// <summary>The result of <see cref="SyslogFrames.Read"/>.</summary>
public enum FrameToken
{
    /// <summary>A message; it may be malformed.</summary>
    Message,

    /// <summary>More bytes are needed.</summary>
    NeedMore,

    /// <summary>The first piece of a message that is too long.</summary>
    TooLong,

    /// <summary>A further piece of a message that is too long.</summary>
    MoreOfTooLong,

    /// <summary>A message that is shorter than its length prefix, because the stream has ended.</summary>
    Cut,
}

/// <summary>Splits a TCP stream into syslog messages (RFC 6587). Each message has either a length prefix, or a line
/// feed or zero byte at its end.</summary>
/// <remarks>The first message that starts with a digit or <c>&lt;</c> decides the framing. If a length prefix is
/// missing, the rest of the line is the message, so only framing and empty lines are ever dropped. An instance holds
/// the state of one connection, and does not allocate.</remarks>
/// <param name="messageBytesMax">The maximum size of one message without its framing. Longer messages are returned in
/// pieces.</param>
/// <param name="delimiter">The byte that ends every message, or null to detect the framing.</param>
public sealed class SyslogFrames(int messageBytesMax, byte? delimiter = null)
{
    private const int LengthDigitsMax = 9;

    private bool? _isCounted = delimiter is null ? null : false;
    private bool _isInPieces;
    private int _left;

    /// <param name="bytes">The received bytes that have not been consumed yet.</param>
    /// <param name="atEnd">Whether the stream ends after these bytes.</param>
    /// <param name="consumed">The number of bytes that the caller must drop before the next call, whichever token is
    /// returned.</param>
    /// <param name="message">Within <paramref name="bytes"/>; empty with <see cref="FrameToken.NeedMore"/>.</param>
    public FrameToken Read(
        ReadOnlySpan<byte> bytes, bool atEnd, out int consumed, out ReadOnlySpan<byte> message)
    {
        consumed = 0;
        message = default;
        if (_left > 0) return ReadPiece(bytes, atEnd, ref consumed, out message);
        while (!_isInPieces && consumed < bytes.Length && IsBetween(bytes[consumed])) consumed++;
        var rest = bytes[consumed..];
        if (rest.IsEmpty) return FrameToken.NeedMore;
        if (!_isInPieces) _isCounted ??= (uint)(rest[0] - '0') <= 9 ? true : rest[0] == '<' ? false : null;
        return _isCounted == true && !_isInPieces
            ? ReadCounted(rest, atEnd, ref consumed, out message)
            : ReadDelimited(rest, atEnd, ref consumed, out message);
    }

    /// <summary>Whether the byte is padding between messages: an empty line, or a byte that some senders add after a
    /// message with a length prefix.</summary>
    private bool IsBetween(byte one) =>
        delimiter is { } single ? one == single : one is (byte)'\n' or (byte)'\r' or 0 or (byte)' ';

    private FrameToken ReadCounted(
        ReadOnlySpan<byte> rest, bool atEnd, scoped ref int consumed, out ReadOnlySpan<byte> message)
    {
        message = default;
        var (length, at) = (0, 0);
        for (; at < rest.Length && at < LengthDigitsMax && (uint)(rest[at] - '0') <= 9; at++)
            length = length * 10 + (rest[at] - '0');
        if (at == rest.Length && !atEnd) return FrameToken.NeedMore;
        if (at == rest.Length || rest[at] != ' ' || length == 0) // no length prefix, so fall back to reading a line
            return ReadDelimited(rest, atEnd, ref consumed, out message);
        at++;
        if (length > messageBytesMax)
        {
            if (rest.Length - at <= messageBytesMax && !atEnd) return FrameToken.NeedMore;
            _left = length;
            consumed += at;
            ReadPiece(rest[at..], atEnd, ref consumed, out message);
            return FrameToken.TooLong;
        }

        if (rest.Length - at < length)
        {
            if (!atEnd) return FrameToken.NeedMore;
            consumed += rest.Length;
            message = rest;
            return FrameToken.Cut;
        }

        message = TrimEnd(rest.Slice(at, length));
        consumed += at + length;
        return FrameToken.Message;
    }

    /// <summary>Reads the next piece of a message whose length prefix exceeds the limit.</summary>
    private FrameToken ReadPiece(
        ReadOnlySpan<byte> bytes, bool atEnd, scoped ref int consumed, out ReadOnlySpan<byte> piece)
    {
        piece = default;
        var isLast = _left <= messageBytesMax;
        if (!atEnd && (isLast ? bytes.Length < _left : bytes.Length <= messageBytesMax)) return FrameToken.NeedMore;
        var length = isLast ? Math.Min(_left, bytes.Length) : LineCut.At(bytes, messageBytesMax);
        _left = atEnd && length == bytes.Length ? 0 : _left - length;
        piece = _left == 0 ? TrimEnd(bytes[..length]) : bytes[..length];
        consumed += length;
        return FrameToken.MoreOfTooLong;
    }

    private FrameToken ReadDelimited(
        ReadOnlySpan<byte> rest, bool atEnd, scoped ref int consumed, out ReadOnlySpan<byte> message)
    {
        message = default;
        var end = EndOf(rest);
        var length = end < 0 ? rest.Length : end;
        var isFirst = !_isInPieces;
        _isInPieces = length > messageBytesMax;
        if (_isInPieces)
        {
            message = rest[..LineCut.At(rest, messageBytesMax)];
            consumed += message.Length;
            return isFirst ? FrameToken.TooLong : FrameToken.MoreOfTooLong;
        }

        if (end < 0 && !atEnd)
        {
            _isInPieces = !isFirst;
            return FrameToken.NeedMore;
        }

        message = TrimEnd(rest[..length]);
        consumed += end < 0 ? length : length + 1;
        return isFirst ? FrameToken.Message : FrameToken.MoreOfTooLong;
    }

    /// <summary>Removes the line ending. rsyslog's templates write one, and include it in the length prefix.</summary>
    private static ReadOnlySpan<byte> TrimEnd(ReadOnlySpan<byte> message) =>
        (message is [.. var line, (byte)'\n'] ? line : message).TrimEnd((byte)'\r');

    private int EndOf(ReadOnlySpan<byte> bytes) =>
        delimiter is { } single ? bytes.IndexOf(single) : bytes.IndexOfAny((byte)'\n', (byte)0);
}

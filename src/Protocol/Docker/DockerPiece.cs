using Weir.Protocol.Time;

namespace Weir.Protocol.Docker;

/// <summary>One log message from the Docker daemon: a whole line, or a piece of a long line.</summary>
internal readonly ref struct DockerPiece
{
    /// <summary>The content length of a piece that filled the daemon's copy buffer: 16 KiB.</summary>
    public const int FullBytes = 16 * 1024;

    public DockerStream Stream { get; init; }

    public bool IsTimed { get; init; }

    public long Timestamp { get; init; }

    /// <summary>The text, without the timestamp and the line break.</summary>
    public ReadOnlySpan<byte> Content { get; init; }

    /// <summary>Whether this piece ends the line.</summary>
    public bool IsTerminated { get; init; }

    /// <summary>Whether this piece ends a message, so that the next bytes begin with a timestamp. Only a raw stream
    /// returns partial messages.</summary>
    public bool EndsMessage { get; init; }

    /// <summary>The total number of bytes that the piece occupies in the stream.</summary>
    public int Consumed { get; init; }

    /// <summary>Reads <c>2024-01-02T03:04:05.123456789Z </c>.</summary>
    /// <returns>The length of the prefix including its space, or 0 if there is no timestamp.</returns>
    public static int ReadTimestamp(ReadOnlySpan<byte> message, out long timestamp)
    {
        if (Rfc3339.TryParse(message, out timestamp, out var consumed)
            && consumed < message.Length && message[consumed] == ' ') return consumed + 1;

        timestamp = 0;
        return 0;
    }

    /// <summary>Bytes of the line break that the message ends with: 0, 1 or 2.</summary>
    public static int LineBreakBytes(ReadOnlySpan<byte> message) =>
        message is [.., (byte)'\r', (byte)'\n'] ? 2 : message is [.., (byte)'\n'] ? 1 : 0;
}

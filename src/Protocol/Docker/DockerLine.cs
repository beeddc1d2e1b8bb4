namespace Weir.Protocol.Docker;

/// <summary>Where a container wrote a line.</summary>
public enum DockerStream : byte
{
    /// <summary>Valid in a frame header, although current Docker daemons do not send it.</summary>
    Stdin = 0,

    /// <summary>Standard output. A container with a terminal writes everything to this stream.</summary>
    Stdout = 1,

    Stderr = 2,

    /// <summary>The daemon itself reports that it cannot read the log.</summary>
    SystemError = 3,
}

/// <summary>Marks lines that are incomplete or have no timestamp.</summary>
[Flags]
public enum DockerLineFlags : byte
{
    None = 0,

    /// <summary>The line exceeds the length limit. More of the same line follows, with the same timestamp.</summary>
    Split = 1,

    /// <summary>The line has no line break, because the container ended in the middle of it.</summary>
    Unterminated = 2,

    /// <summary>The line had no readable timestamp, and <see cref="DockerLine.Timestamp"/> is 0.</summary>
    Untimed = 4,
}

/// <summary>A line of a container's log, valid until the reader is used again.</summary>
public readonly ref struct DockerLine
{
    public DockerStream Stream { get; init; }

    public DockerLineFlags Flags { get; init; }

    /// <summary>The daemon's timestamp of the line's first piece, in nanoseconds since the Unix epoch.</summary>
    public long Timestamp { get; init; }

    /// <summary>The text, without its line break (<c>\n</c> or <c>\r\n</c>) and without the timestamp.</summary>
    public ReadOnlySpan<byte> Line { get; init; }
}

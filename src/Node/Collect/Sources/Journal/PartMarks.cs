using System.Buffers;
using System.Text;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>The fields by which a container engine marks an entry as a part of a long line.</summary>
/// <remarks>Docker splits a line at 16 KiB, and Podman's conmon at about 8 KiB. Both set
/// <c>CONTAINER_PARTIAL_MESSAGE=true</c> on every part but the last, and distinguish stdout from stderr by the
/// priority. Only Docker identifies its lines, with <c>CONTAINER_PARTIAL_ID</c>. Not thread-safe.</remarks>
internal sealed class PartMarks
{
    private readonly ArrayBufferWriter<byte> _container = new(), _priority = new(), _process = new(), _line = new();

    /// <summary>The entry is a container's output.</summary>
    public bool IsOfContainer => _container.WrittenCount > 0;

    /// <summary>More parts of its line follow.</summary>
    public bool IsPartial { get; private set; }

    /// <summary>Starts a new entry.</summary>
    public void Begin()
    {
        _container.ResetWrittenCount();
        _priority.ResetWrittenCount();
        _process.ResetWrittenCount();
        _line.ResetWrittenCount();
        IsPartial = false;
    }

    public void Add(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (name.SequenceEqual("PRIORITY"u8)) _priority.Write(value);
        else if (name.SequenceEqual("_PID"u8)) _process.Write(value);
        else if (name.SequenceEqual("CONTAINER_ID_FULL"u8)) _container.Write(value);
        else if (name.SequenceEqual("CONTAINER_PARTIAL_ID"u8)) _line.Write(value);
        else if (name.SequenceEqual("CONTAINER_PARTIAL_MESSAGE"u8)) IsPartial = value.SequenceEqual("true"u8);
    }

    /// <summary>Identifies the container's stdout or stderr. Each has at most one unfinished line.</summary>
    public string CreateStreamKey() => Join(_container, _priority);

    /// <summary>Identifies a long line by the id of the writing process and, with Docker, by
    /// <c>CONTAINER_PARTIAL_ID</c>. A part with a different key belongs to another line, as after a restart of the
    /// container.</summary>
    public string CreateLineKey() => Join(_process, _line);

    private static string Join(ArrayBufferWriter<byte> first, ArrayBufferWriter<byte> second) =>
        $"{Encoding.UTF8.GetString(first.WrittenSpan)} {Encoding.UTF8.GetString(second.WrittenSpan)}";
}

using Microsoft.Win32.SafeHandles;
using Weir.Node.Collect.Sources.Files.Reading;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Finds out whether a file has grown while its next read is put off, so that a truncation in that time is
/// known to have removed lines.</summary>
/// <remarks>inotify reports writes and truncations alike, and a larger size may belong to new content after a
/// truncation. So the probe also takes the checksum of the last bytes that were read.</remarks>
internal sealed class GrowthProbe(SafeFileHandle handle, LogFileSystem fileSystem)
{
    /// <summary>How many bytes after the read offset are examined: one character in any encoding. If all are zero, they
    /// are preallocated space and not growth.</summary>
    private const int NextBytes = 4;

    private long _readTo;
    private volatile Sighting? _seen;

    public void NoteRead(long offset) => Volatile.Write(ref _readTo, offset);

    /// <summary>Forgets the read offset and any growth seen, for example after a truncation.</summary>
    public void Reset()
    {
        NoteRead(0);
        _seen = null;
    }

    /// <summary>Checks whether the file has bytes after the read offset. Called on the inotify thread. Once it has seen
    /// growth, it does nothing until the next read.</summary>
    public void Look()
    {
        var offset = Volatile.Read(ref _readTo);
        if (offset == 0 || _seen?.Offset == offset) return;
        var length = (int)Math.Min(offset, FilePlace.TailBytesMax);
        Span<byte> bytes = stackalloc byte[FilePlace.TailBytesMax + NextBytes];
        try
        {
            var count = fileSystem.Peek(handle, bytes[..(length + NextBytes)], offset - length);
            if (count > length && bytes[length..count].ContainsAnyExcept((byte)0))
                _seen = new Sighting(offset, Fingerprint.Of(bytes[..length]));
        }
        catch (IOException)
        {
            NoteRead(0); // stop probing; the tail's own read reports the error
        }
    }

    public bool HasSeenBytesAfter(in ReadPart read) => _seen == new Sighting(read.Offset, read.Place.Tail);
}

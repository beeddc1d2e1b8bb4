using System.Buffers.Binary;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>The header of a journal file. Times are in microseconds since the Unix epoch.</summary>
/// <param name="SequenceId">Empty if the header itself is destroyed.</param>
/// <param name="First">The sequence number of the first entry. Some numbers between this and the last may belong to
/// other files.</param>
internal sealed record JournalHeader(
    string Path, FileIdentity Identity, string SequenceId, long Entries, long First, long Last, long FirstAt,
    long LastAt)
{
    /// <summary>The offset and length of <c>seqnum_id</c> in the header.</summary>
    public const int SequenceIdOffset = 72, SequenceIdBytes = 16;

    private const int EntriesOffset = 152, LastOffset = 160, FirstOffset = 168;
    private const int FirstAtOffset = 184, LastAtOffset = 192, Bytes = 200;

    public bool IsDestroyed => SequenceId.Length == 0;

    /// <returns>Null if the file cannot be opened.</returns>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static JournalHeader? TryRead(string path)
    {
        using var handle = NativeFile.TryOpen(path, out _);
        if (handle is null) return null;
        var facts = FileFacts.Of(handle);
        var bytes = new byte[Bytes];
        // A file that is shorter than a header may be one that journald is just creating. It counts as having no
        // entries.
        var isWritten = facts.Kind == FileKind.Regular && RandomAccess.Read(handle, bytes, 0) == Bytes;
        if (isWritten && !bytes.AsSpan().StartsWith("LPKSHHRH"u8))
            return new(path, facts.Identity, "", long.MaxValue, 0, 0, 0, facts.Modified / 1000);
        return new(path, facts.Identity, Convert.ToHexStringLower(bytes, SequenceIdOffset, SequenceIdBytes),
            Read(EntriesOffset), Read(FirstOffset), Read(LastOffset), Read(FirstAtOffset), Read(LastAtOffset));

        long Read(int offset) => Math.Max(0, BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(offset)));
    }
}

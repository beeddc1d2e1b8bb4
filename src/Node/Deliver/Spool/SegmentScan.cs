using System.Buffers.Binary;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>Finds records in a segment without the index.</summary>
internal static class SegmentScan
{
    /// <summary>All valid records. Damaged ones are skipped.</summary>
    /// <param name="unreadable">Bytes that belong to no valid record. Holes do not count.</param>
    public static List<Fragment> All(ReadOnlyMemory<byte> file, long number, uint salt, out long unreadable)
    {
        Span<byte> magic = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(magic, SegmentFormat.RecordMagic);
        var found = new List<Fragment>();
        unreadable = 0;
        for (var offset = Math.Min(SegmentFormat.FileHeaderBytes, file.Length); offset < file.Length;)
        {
            if (SegmentFormat.TryRead(file[offset..], salt, out var fragment, out var length))
            {
                fragment.Id = FragmentId.Of(number, offset);
                found.Add(fragment);
                offset += (int)length;
                continue;
            }

            // Search for the next magic number. The checksums are salted, so a log line that looks like a record is not
            // mistaken for one.
            var rest = file.Span[(offset + 1)..];
            var skip = rest.IndexOf(magic);
            skip = skip < 0 ? rest.Length + 1 : skip + 1;
            // Do not count leading and trailing zeros as unreadable, because punched holes read as zeros.
            unreadable += file.Span.Slice(offset, skip).Trim((byte)0).Length;
            offset += skip;
        }

        return found;
    }

    /// <summary>Counts the bytes at the end of the file that do not form a complete record.</summary>
    public static long TornBytes(ReadOnlyMemory<byte> file, long end, uint salt)
    {
        var rest = end < file.Length ? file[(int)end..] : default;
        while (SegmentFormat.TryRead(rest, salt, out _, out var length)) rest = rest[(int)length..];
        return rest.Length;
    }
}

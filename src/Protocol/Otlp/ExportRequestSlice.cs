using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Otlp;

/// <summary>Extracts records from an export request, so that an oversized request can be sent in parts.</summary>
/// <remarks>A record is a log record, a span, or a metric with all its points, as in
/// <see cref="ExportRecordReader"/>.</remarks>
public static class ExportRequestSlice
{
    // The nesting level whose repeated field holds the records: 1 is the request, 2 a resource and 3 a scope.
    private const int RecordsLevel = 3;

    /// <summary>Counts the records of a request.</summary>
    /// <returns>False when the request is malformed.</returns>
    public static bool TryCount(ReadOnlySpan<byte> request, out int records)
    {
        records = 0;
        var reader = new ExportRecordReader(request);
        while (reader.TryRead()) records++;
        return !reader.IsMalformed;
    }

    /// <summary>Writes a request with only <paramref name="count"/> records, starting at <paramref name="first"/>.
    /// Resources and scopes without any of these records are left out.</summary>
    /// <param name="request">A well-formed request.</param>
    /// <param name="destination">At least as long as the request: a part is never longer than the whole.</param>
    /// <returns>Bytes written; 0 when the range is empty.</returns>
    public static int Write(ReadOnlySpan<byte> request, int first, int count, Span<byte> destination)
    {
        var range = new Selection { First = first, Count = count };
        var written = range.Copy(request, 1, destination);
        return range.Taken == 0 ? 0 : written;
    }

    /// <summary>Writes a request with only the selected records.</summary>
    /// <param name="wanted">One flag for each record.</param>
    /// <param name="destination">At least as long as the request.</param>
    /// <returns>The number of bytes written; 0 if no record is selected.</returns>
    public static int Write(ReadOnlySpan<byte> request, ReadOnlySpan<bool> wanted, Span<byte> destination)
    {
        var selection = new Selection { Count = wanted.Length, Wanted = wanted };
        var written = selection.Copy(request, 1, destination);
        return selection.Taken == 0 ? 0 : written;
    }

    private ref struct Selection
    {
        private int _index;

        public int First;
        public int Count;
        public ReadOnlySpan<bool> Wanted;

        public int Taken { get; private set; }

        public int Copy(ReadOnlySpan<byte> message, int level, Span<byte> destination)
        {
            var nested = level == 1 ? ExportRequest.ResourcesField : ExportRequest.ScopesField;
            var written = 0;
            var fields = new FieldReader(message);
            for (var start = 0; fields.TryRead(); start = fields.Offset)
            {
                if (fields.Field == nested && level < RecordsLevel)
                {
                    written += CopyNested(nested, fields.Bytes, level + 1, destination[written..]);
                    continue;
                }

                if (fields.Field == nested && !Takes()) continue;
                var field = message[start..fields.Offset];
                field.CopyTo(destination[written..]);
                written += field.Length;
            }

            return written;
        }

        /// <summary>Copies the selected records of a nested message. The new length is only known afterwards, so this
        /// reserves the size of the original length prefix, and moves the content if the new prefix is
        /// shorter.</summary>
        private int CopyNested(int field, ReadOnlySpan<byte> content, int level, Span<byte> destination)
        {
            var before = Taken;
            var place = FieldWriter.TagBytes + Varint.Bytes((ulong)content.Length);
            var length = Copy(content, level, destination[place..]);
            if (Taken == before) return 0;
            var header = FieldWriter.WriteTag(destination, field, length);
            if (header < place) destination.Slice(place, length).CopyTo(destination[header..]);
            return header + length;
        }

        private bool Takes()
        {
            var index = _index++;
            if (index < First || index - First >= Count || (!Wanted.IsEmpty && !Wanted[index])) return false;
            Taken++;
            return true;
        }
    }
}

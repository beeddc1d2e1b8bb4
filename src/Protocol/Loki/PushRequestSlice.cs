using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Loki;

/// <summary>Extracts entries from a request, to resend it in halves or to keep the entries that were
/// rejected.</summary>
public static class PushRequestSlice
{
    /// <summary>Counts the streams and entries of a request.</summary>
    /// <returns>False when the request is malformed.</returns>
    public static bool TryCount(ReadOnlySpan<byte> request, out int streams, out int entries)
    {
        streams = entries = 0;
        var reader = new PushRequestReader(request) { SkipsLabels = true };
        while (true)
        {
            switch (reader.Read())
            {
                case PushToken.Stream: streams++; break;
                case PushToken.Entry: entries++; break;
                case PushToken.End: return true;
                default: return false;
            }
        }
    }

    /// <summary>Writes a request with only <paramref name="count"/> entries, starting at
    /// <paramref name="first"/>.</summary>
    /// <param name="request">A request that <see cref="TryCount"/> accepts.</param>
    /// <param name="destination">At least as long as the request: a part is never longer than the whole.</param>
    /// <returns>Bytes written; 0 when the range is empty.</returns>
    /// <exception cref="ArgumentException">The request is malformed.</exception>
    public static int Write(ReadOnlySpan<byte> request, int first, int count, Span<byte> destination) =>
        Write(request, first, count, default, destination);

    /// <summary>Writes a request with only the selected entries.</summary>
    /// <param name="request">A request that <see cref="TryCount"/> accepts.</param>
    /// <param name="wanted">One flag for each entry.</param>
    /// <param name="destination">At least as long as the request.</param>
    /// <returns>The number of bytes written; 0 if no entry is selected.</returns>
    /// <exception cref="ArgumentException">The request is malformed.</exception>
    public static int Write(ReadOnlySpan<byte> request, ReadOnlySpan<bool> wanted, Span<byte> destination) =>
        Write(request, 0, wanted.Length, wanted, destination);

    private static int Write(
        ReadOnlySpan<byte> request, int first, int count, ReadOnlySpan<bool> wanted, Span<byte> destination)
    {
        var sizes = new PushRequestReader(request);
        var writes = new PushRequestReader(request);
        var written = 0;
        var index = 0;
        var token = sizes.Read();
        while (token == PushToken.Stream)
        {
            var start = index;
            var bytes = 0;
            while ((token = sizes.Read()) == PushToken.Entry)
            {
                if (IsIn(index, first, count, wanted)) bytes += FieldWriter.Bytes(sizes.EntryContent.Length);
                index++;
            }

            writes.Read();
            if (bytes > 0)
                written += PushRequestWriter.WriteStreamHeader(destination[written..], writes.Labels, bytes);
            for (var i = start; i < index; i++)
            {
                writes.Read();
                if (!IsIn(i, first, count, wanted)) continue;
                written += FieldWriter.Write(
                    destination[written..], PushRequestWriter.EntriesField, writes.EntryContent);
            }
        }

        if (token != PushToken.End)
            throw new ArgumentException($"At byte {sizes.Offset}: {sizes.Fault}.", nameof(request));
        return written;
    }

    private static bool IsIn(int index, int first, int count, ReadOnlySpan<bool> wanted) =>
        index >= first && index - first < count && (wanted.IsEmpty || wanted[index]);
}

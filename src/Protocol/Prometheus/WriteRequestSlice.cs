using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>Extracts samples from a request, so that an oversized request can be sent in halves.</summary>
public static class WriteRequestSlice
{
    /// <summary>Counts the samples of a request, native histograms among them.</summary>
    /// <returns>False when the request is malformed.</returns>
    public static bool TryCount(ReadOnlySpan<byte> request, out int samples)
    {
        samples = 0;
        var reader = new WriteRequestReader(request);
        while (true)
        {
            switch (reader.Read())
            {
                case WriteToken.Sample or WriteToken.Histogram: samples++; break;
                case WriteToken.End: return true;
                case WriteToken.Fault: return false;
            }
        }
    }

    /// <summary>Writes a request with only <paramref name="count"/> samples, starting at <paramref name="first"/>.
    /// Exemplars stay with the sample before them.</summary>
    /// <param name="request">A request in which the labels of each series come first, as
    /// <see cref="WriteRequestWriter"/> writes it.</param>
    /// <param name="destination">At least as long as the request: a part is never longer than the whole.</param>
    /// <returns>Bytes written; 0 when the range is empty.</returns>
    public static int Write(ReadOnlySpan<byte> request, int first, int count, Span<byte> destination) =>
        Write(request, first, count, default, destination);

    /// <summary>Writes a request with only the selected samples.</summary>
    /// <param name="request">A request in which the labels of each series come first.</param>
    /// <param name="wanted">One flag for each sample.</param>
    /// <param name="destination">At least as long as the request.</param>
    /// <returns>The number of bytes written; 0 if no sample is selected.</returns>
    public static int Write(ReadOnlySpan<byte> request, ReadOnlySpan<bool> wanted, Span<byte> destination) =>
        Write(request, 0, wanted.Length, wanted, destination);

    /// <summary>Copies the metric metadata of a request. It can be appended to a slice, which has none.</summary>
    /// <returns>Bytes written.</returns>
    public static int WriteMetadata(ReadOnlySpan<byte> request, Span<byte> destination)
    {
        const int MetadataField = 3;
        var written = 0;
        var fields = new FieldReader(request);
        while (fields.TryRead())
        {
            if (fields.Field == MetadataField)
                written += FieldWriter.Write(destination[written..], MetadataField, fields.Bytes);
        }

        return written;
    }

    private static int Write(
        ReadOnlySpan<byte> request, int first, int count, ReadOnlySpan<bool> wanted, Span<byte> destination)
    {
        var sizes = new WriteRequestReader(request);
        var writes = new WriteRequestReader(request);
        var (written, sized, copied) = (0, 0, 0);
        for (var token = sizes.Read(); token == WriteToken.Series;)
        {
            writes.Read();
            var bytes = 0;
            var fields = 0;
            while ((token = sizes.Read()) is WriteToken.Sample or WriteToken.Histogram or WriteToken.Exemplar)
            {
                fields++;
                if (token != WriteToken.Exemplar) sized++;
                if (IsIn(sized, first, count, wanted)) bytes += FieldWriter.Bytes(sizes.Content.Length);
            }

            if (bytes > 0)
                written += WriteRequestWriter.WriteSeriesHeader(destination[written..], writes.Labels, bytes);
            for (; fields > 0; fields--)
            {
                var kind = writes.Read();
                if (kind != WriteToken.Exemplar) copied++;
                if (!IsIn(copied, first, count, wanted)) continue;
                written += FieldWriter.Write(destination[written..], FieldOf(kind), writes.Content);
            }
        }

        return written;
    }

    /// <param name="number">The number of the sample, counting from 1. It is 0 for an exemplar that precedes all
    /// samples.</param>
    private static bool IsIn(int number, int first, int count, ReadOnlySpan<bool> wanted) =>
        Math.Max(number, 1) > first && number - first <= count
        && (wanted.IsEmpty || wanted[Math.Max(number, 1) - 1]);

    private static int FieldOf(WriteToken kind) => kind switch
    {
        WriteToken.Sample => WriteRequestWriter.SamplesField,
        WriteToken.Histogram => WriteRequestWriter.HistogramsField,
        _ => WriteRequestWriter.ExemplarsField,
    };
}

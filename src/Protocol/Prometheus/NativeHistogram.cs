using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>The fields of a scraped histogram that its classic and native forms share.</summary>
internal struct HistogramParts
{
    public double Count { get; private set; }

    public double Sum { get; private set; }

    public bool IsNative { get; private set; }

    /// <returns>False if the histogram is malformed.</returns>
    public bool TryRead(ReadOnlySpan<byte> histogram)
    {
        var fields = new FieldReader(histogram);
        while (fields.TryRead())
        {
            switch (fields.Field)
            {
                case 1: Count = fields.Number; break;
                case 2: Sum = BitConverter.UInt64BitsToDouble(fields.Number); break;
                case 4: Count = BitConverter.UInt64BitsToDouble(fields.Number); break;
                case 6 or 7 or 8: IsNative |= fields.Number != 0; break;
                case 9 or 12: IsNative = true; break;
            }
        }

        return fields.AtEnd;
    }
}

/// <summary>Turns the native part of <c>io.prometheus.client.Histogram</c> into the <c>Histogram</c> of remote
/// write.</summary>
internal static class NativeHistogram
{
    private const int ResetHintGauge = 3;

    // Field numbers of remote write's Histogram, which differ from those of the scraped message.
    private const int Zero = 6;
    private const int Hint = 14;
    private const int Time = 15;

    /// <summary>Appends the histogram as field 4 of a <c>TimeSeries</c>.</summary>
    /// <param name="buckets">Replaces the histogram's own schema and buckets. Pass null to keep them.</param>
    /// <returns>False if the histogram is malformed.</returns>
    public static bool TryWrite(
        ReadOnlySpan<byte> histogram, bool isGauge, long timestamp, HistogramBuckets? buckets, PageScratch scratch)
    {
        var message = scratch.Message;
        message.Clear();
        var fields = new FieldReader(histogram);
        while (fields.TryRead())
        {
            switch (fields.Field)
            {
                case 1: message.Number(1, fields.Number); break;
                case 4: message.Double(2, BitConverter.UInt64BitsToDouble(fields.Number)); break;
                case 2: message.Double(3, BitConverter.UInt64BitsToDouble(fields.Number)); break;
                case 5 when buckets is null: message.Number(4, fields.Number); break;
                case 6: message.Double(5, BitConverter.UInt64BitsToDouble(fields.Number)); break;
                case 7: message.Number(Zero, fields.Number); break;
                case 8: message.Double(Zero + 1, BitConverter.UInt64BitsToDouble(fields.Number)); break;
                case 9 when buckets is null: message.Bytes(8, fields.Bytes); break;
                case 12 when buckets is null: message.Bytes(11, fields.Bytes); break;
            }
        }

        if (!fields.AtEnd) return false;
        if (buckets is not null) buckets.Write(message);
        else PackBuckets(histogram, scratch);
        if (isGauge) message.Number(Hint, ResetHintGauge);
        message.Number(Time, (ulong)timestamp);
        scratch.Wire.Bytes(4, message.Written);
        return true;
    }

    private static void PackBuckets(ReadOnlySpan<byte> histogram, PageScratch scratch)
    {
        Pack(histogram, from: 10, to: 9, scratch);
        Pack(histogram, from: 11, to: 10, scratch);
        Pack(histogram, from: 13, to: 12, scratch);
        Pack(histogram, from: 14, to: 13, scratch);
    }

    /// <summary>Copies a repeated bucket field in packed form. Many targets send the numbers unpacked, but remote write
    /// packs them.</summary>
    private static void Pack(ReadOnlySpan<byte> histogram, int from, int to, PageScratch scratch)
    {
        scratch.Part.Clear();
        var fields = new FieldReader(histogram);
        while (fields.TryRead())
        {
            if (fields.Field != from) continue;
            if (fields.Type == WireType.Bytes) scratch.Part.Raw(fields.Bytes);
            else if (fields.Type == WireType.Varint) scratch.Part.Varint(fields.Number);
            else scratch.Part.Fixed64(fields.Number);
        }

        if (scratch.Part.Written.Length > 0) scratch.Message.Bytes(to, scratch.Part.Written);
    }
}

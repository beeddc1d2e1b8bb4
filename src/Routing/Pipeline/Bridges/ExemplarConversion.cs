using System.Buffers;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Time;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Converts exemplars between remote write and OTLP.</summary>
internal static class ExemplarConversion
{
    private const int ExemplarsField = 3; // the field of a TimeSeries that holds exemplars

    private static readonly ExemplarId[] Ids = [new("span_id", Field: 4, Bytes: 8), new("trace_id", 5, 16)];

    /// <summary>Returns the number of the field that holds a point's exemplars, or null for a summary, which has
    /// none.</summary>
    public static int? GetField(PointKind kind) => kind switch
    {
        PointKind.Gauge or PointKind.Sum => 5,
        PointKind.Histogram => 8,
        PointKind.ExponentialHistogram => 11,
        _ => null,
    };

    public static double GetValue(OtlpMessage exemplar) =>
        exemplar.Has(6) ? (long)exemplar.Number(6) : exemplar.Double(3);

    /// <summary>Adds the exemplars of a sample to an OTLP point.</summary>
    /// <param name="wire">The sample's encoded histogram and exemplars, from <see cref="SampleBatch.Wire"/>.</param>
    public static void AddTo(OtlpMessage point, PointKind kind, ReadOnlySpan<byte> wire)
    {
        if (GetField(kind) is not { } field) return;
        var fields = new FieldReader(wire);
        while (fields.TryRead())
            if (fields.Field == ExemplarsField) point.Add(field, ToOtlp(new OtlpMessage(fields.Bytes.ToArray())));
    }

    /// <summary>Attaches OTLP exemplars to the last sample, oldest first as Prometheus requires. Only their ids become
    /// labels, because Prometheus limits the labels of an exemplar to 128 characters.</summary>
    public static void Attach(SampleBatch samples, IEnumerable<OtlpMessage> exemplars)
    {
        foreach (var exemplar in exemplars.OrderBy(exemplar => exemplar.Number(2)))
        {
            var wire = new FieldBuffer();
            foreach (var id in Ids)
            {
                var bytes = exemplar.Bytes(id.Field).Span;
                if (!bytes.ContainsAnyExcept((byte)0)) continue; // zeros stand for no id
                var label = new FieldBuffer();
                label.Bytes(1, Encoding.ASCII.GetBytes(id.Label));
                label.Bytes(2, Encoding.ASCII.GetBytes(Convert.ToHexStringLower(bytes)));
                wire.Bytes(1, label.Written);
            }

            wire.Double(2, GetValue(exemplar));
            wire.Number(3, exemplar.Number(2) / (ulong)UnixNanoseconds.PerMillisecond);
            var field = new FieldBuffer();
            field.Bytes(ExemplarsField, wire.Written);
            samples.Attach(field.Written, isHistogram: false);
        }
    }

    private static OtlpMessage ToOtlp(OtlpMessage source)
    {
        var exemplar = new OtlpMessage();
        exemplar.SetFixed64(2, source.Number(3) * (ulong)UnixNanoseconds.PerMillisecond);
        exemplar.SetDouble(3, source.Double(2));
        foreach (var label in source.Messages(1))
        {
            var name = label.Text(1);
            var value = label.Text(2);
            var id = Array.Find(Ids, id => id.Label.Equals(name, StringComparison.OrdinalIgnoreCase));
            if (id?.Parse(value) is { } bytes) exemplar.SetBytes(id.Field, bytes);
            else exemplar.Add(7, OtlpValue.Pair(name, value));
        }

        return exemplar;
    }

    /// <param name="Field">The number of the field that holds the id in an OTLP exemplar.</param>
    private sealed record ExemplarId(string Label, int Field, int Bytes)
    {
        /// <summary>Parses a hexadecimal id. A short id is padded with leading zeros, and a long one is
        /// truncated.</summary>
        /// <returns>Null if the text is not hexadecimal bytes.</returns>
        public byte[]? Parse(string text)
        {
            var digits = text.AsSpan(0, Math.Min(text.Length, Bytes * 2));
            var id = new byte[Bytes];
            var status = Convert.FromHexString(digits, id.AsSpan(Bytes - digits.Length / 2), out _, out _);
            return status == OperationStatus.Done ? id : null;
        }
    }
}

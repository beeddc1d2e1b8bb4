using System.Buffers.Text;
using System.Text;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>Parses a scrape response of <c>io.prometheus.client.MetricFamily</c> messages, and passes its samples to a
/// sink.</summary>
internal ref struct ProtobufPage(ReadOnlySpan<byte> page, in PageOptions options, PageScratch scratch)
{
    private const string Malformed = "the response is truncated, or is not a protobuf of metric families";

    private readonly ReadOnlySpan<byte> _page = page;
    private readonly PageOptions _options = options;
    private ReadOnlySpan<byte> _name;
    private ReadOnlySpan<byte> _unit;
    private MetricType _type;
    private long _timestamp;
    private bool _hasTimestamp;
    private bool _isWanted = true;
    private string _problem = "";

    /// <returns>An error message, or "" on success.</returns>
    public string Read(ISampleSink sink)
    {
        for (var at = 0; at < _page.Length && _isWanted;)
        {
            if (!Varint.TryRead(_page[at..], out var length, out var size)) return Malformed;
            at += size;
            if (length > (ulong)(_page.Length - at) || !TryReadFamily(_page.Slice(at, (int)length), sink))
                return _problem.Length > 0 ? _problem : $"{Malformed}: byte {at}";
            at += (int)length;
        }

        return "";
    }

    private bool TryReadFamily(ReadOnlySpan<byte> family, ISampleSink sink)
    {
        _name = _unit = default;
        ReadOnlySpan<byte> help = default;
        _type = MetricType.Counter; // the default, because an encoder may omit the type when it is 0 (counter)
        var fields = new FieldReader(family);
        while (fields.TryRead())
        {
            if (fields.Field == 1) _name = fields.Bytes;
            else if (fields.Field == 2) help = fields.Bytes;
            else if (fields.Field == 3) _type = TypeOf(fields.Number);
            else if (fields.Field == 5) _unit = fields.Bytes;
        }

        if (!fields.AtEnd || _name.IsEmpty) return false;
        MetricMetadata.Send(sink, scratch, _name, _type, help, _unit, ExpositionFormat.Protobuf);
        fields = new FieldReader(family);
        while (_isWanted && fields.TryRead())
            if (fields.Field == 4 && !TryReadMetric(fields.Bytes, sink)) return false;
        return true;
    }

    private bool TryReadMetric(ReadOnlySpan<byte> metric, ISampleSink sink)
    {
        scratch.Labels.Clear();
        ReadOnlySpan<byte> content = default;
        (_timestamp, _hasTimestamp) = (_options.Now, false);
        var kind = 0;
        var fields = new FieldReader(metric);
        while (fields.TryRead())
        {
            if (fields.Field == 1)
            {
                if (!TryAddLabel(fields.Bytes)) return false;
            }
            else if (fields.Field == 6 && _options.HonorsTimestamps)
            {
                (_timestamp, _hasTimestamp) = ((long)fields.Number, true);
            }
            else if (fields.Field is 2 or 3 or 4 or 5 or 7)
            {
                kind = fields.Field;
                content = fields.Bytes;
            }
        }

        if (!fields.AtEnd) return false;
        return kind switch
        {
            4 => TryReadSummary(content, sink),
            7 => TryReadHistogram(content, sink),
            _ => TryReadValue(content, sink),
        };
    }

    /// <summary>Reads the value of a counter, a gauge or an untyped metric, with a counter's exemplar, and passes it to
    /// the sink.</summary>
    private bool TryReadValue(ReadOnlySpan<byte> content, ISampleSink sink)
    {
        scratch.Wire.Clear();
        var value = 0.0;
        var fields = new FieldReader(content);
        while (fields.TryRead())
        {
            if (fields is { Field: 1, Type: WireType.Fixed64 }) value = BitConverter.UInt64BitsToDouble(fields.Number);
            else if (fields.Field == 2 && !TryAddExemplar(fields.Bytes)) return false;
        }

        Emit(sink, default, default, default, value);
        return fields.AtEnd;
    }

    private bool TryReadSummary(ReadOnlySpan<byte> summary, ISampleSink sink)
    {
        scratch.Wire.Clear();
        var fields = new FieldReader(summary);
        var (count, sum) = (0UL, 0.0);
        while (fields.TryRead())
        {
            if (fields.Field == 1) count = fields.Number;
            else if (fields.Field == 2) sum = BitConverter.UInt64BitsToDouble(fields.Number);
            else if (fields.Field == 3)
            {
                var (quantile, value) = (0.0, 0.0);
                var parts = new FieldReader(fields.Bytes);
                while (parts.TryRead())
                {
                    if (parts.Field == 1) quantile = BitConverter.UInt64BitsToDouble(parts.Number);
                    else if (parts.Field == 2) value = BitConverter.UInt64BitsToDouble(parts.Number);
                }

                if (!parts.AtEnd) return false;
                Emit(sink, default, "quantile"u8, quantile, value);
            }
        }

        Emit(sink, "_sum"u8, default, default, sum);
        Emit(sink, "_count"u8, default, default, count);
        return fields.AtEnd;
    }

    private bool TryReadHistogram(ReadOnlySpan<byte> histogram, ISampleSink sink)
    {
        var parts = default(HistogramParts);
        if (!parts.TryRead(histogram)) return false;
        var isNative = parts.IsNative && _options.ReadsNativeHistograms;
        if (isNative)
        {
            scratch.Wire.Clear();
            var fields = new FieldReader(histogram);
            while (fields.TryRead())
                if (fields.Field == 16 && !TryAddExemplar(fields.Bytes)) return false;
            var buckets = _options.HistogramBucketsMax > 0 || _options.HistogramFactorMin > 0 ? scratch.Buckets : null;
            var isReduced = false;
            if (buckets?.TryReduce(histogram, _options, out isReduced) == false)
            {
                _problem = $"native_histogram_bucket_limit exceeded: {Encoding.UTF8.GetString(_name)}";
                return false;
            }

            if (!NativeHistogram.TryWrite(histogram, _type == MetricType.GaugeHistogram, _timestamp,
                isReduced ? buckets : null, scratch)) return false;
            Emit(sink, default, default, default, 0, isHistogram: true);
        }

        return (isNative && !_options.ReadsClassicBesideNative) || TryReadBuckets(histogram, parts, sink);
    }

    private bool TryReadBuckets(ReadOnlySpan<byte> histogram, in HistogramParts parts, ISampleSink sink)
    {
        var hasInfinite = false;
        var fields = new FieldReader(histogram);
        while (fields.TryRead())
        {
            if (fields.Field != 3) continue;
            scratch.Wire.Clear();
            var (bound, count) = (0.0, 0.0);
            var bucket = new FieldReader(fields.Bytes);
            while (bucket.TryRead())
            {
                if (bucket.Field == 1) count = bucket.Number;
                else if (bucket.Field == 2) bound = BitConverter.UInt64BitsToDouble(bucket.Number);
                else if (bucket.Field == 3 && !TryAddExemplar(bucket.Bytes)) return false;
                else if (bucket.Field == 4) count = BitConverter.UInt64BitsToDouble(bucket.Number);
            }

            if (!bucket.AtEnd) return false;
            hasInfinite |= double.IsPositiveInfinity(bound);
            Emit(sink, "_bucket"u8, "le"u8, bound, count);
        }

        scratch.Wire.Clear();
        if (!hasInfinite) Emit(sink, "_bucket"u8, "le"u8, double.PositiveInfinity, parts.Count);
        Emit(sink, "_sum"u8, default, default, parts.Sum);
        Emit(sink, "_count"u8, default, default, parts.Count);
        return true;
    }

    /// <summary>Passes a sample to the sink. Its series is built as text from the name, the suffix, the metric's labels
    /// and an optional extra label.</summary>
    private void Emit(
        ISampleSink sink, ReadOnlySpan<byte> suffix, ReadOnlySpan<byte> label, double labelValue, double value,
        bool isHistogram = false)
    {
        if (!_isWanted) return;
        var series = scratch.Series;
        series.Clear();
        var isPlain = MetricNames.IsLegacyMetric(_name);
        series.Raw(isPlain ? ""u8 : "{\""u8);
        AddEscaped(series, _name);
        series.Raw(suffix);
        series.Raw(isPlain ? "{"u8 : "\","u8);
        series.Raw(scratch.Labels.Written);
        if (!label.IsEmpty)
        {
            series.Raw(label);
            series.Raw("=\""u8);
            Span<byte> number = stackalloc byte[32];
            var isWritten = Utf8Formatter.TryFormat(labelValue, number, out var length);
            series.Raw(double.IsPositiveInfinity(labelValue) || !isWritten ? "+Inf"u8 : number[..length]);
            series.Raw((byte)'"');
        }

        series.Raw((byte)'}');
        _isWanted = sink.Add(new ExposedSample
        {
            Series = series.Written,
            Value = double.IsNaN(value) ? SampleNumber.NotANumber : value,
            Timestamp = _timestamp,
            HasTimestamp = _hasTimestamp,
            Wire = scratch.Wire.Written,
            IsHistogram = isHistogram,
            Type = _type,
            Unit = _unit,
        });
    }

    private readonly bool TryAddLabel(ReadOnlySpan<byte> pair)
    {
        if (!TryReadPair(pair, out var name, out var value)) return false;
        var labels = scratch.Labels;
        var isPlain = MetricNames.IsLegacyLabel(name);
        if (!isPlain) labels.Raw((byte)'"');
        AddEscaped(labels, name);
        labels.Raw(isPlain ? "=\""u8 : "\"=\""u8);
        AddEscaped(labels, value);
        labels.Raw("\","u8);
        return true;
    }

    /// <summary>Converts a scraped <c>Exemplar{label=1, value=2, timestamp=3}</c> to an exemplar of remote
    /// write.</summary>
    private readonly bool TryAddExemplar(ReadOnlySpan<byte> exemplar)
    {
        scratch.Message.Clear();
        var (timestamp, value) = (_timestamp, 0.0);
        var fields = new FieldReader(exemplar);
        while (fields.TryRead())
        {
            if (fields.Field == 1)
            {
                if (!TryReadPair(fields.Bytes, out _, out _)) return false;
                scratch.Message.Bytes(1, fields.Bytes); // copied as is: both formats encode a label as name=1, value=2
            }
            else if (fields.Field == 2)
            {
                value = BitConverter.UInt64BitsToDouble(fields.Number);
            }
            else if (fields.Field == 3)
            {
                if (!TryReadTime(fields.Bytes, out timestamp)) return false;
            }
        }

        scratch.Message.Double(2, value);
        scratch.Message.Number(3, (ulong)timestamp);
        scratch.Wire.Bytes(3, scratch.Message.Written);
        return fields.AtEnd;
    }

    private static bool TryReadPair(ReadOnlySpan<byte> pair, out ReadOnlySpan<byte> name, out ReadOnlySpan<byte> value)
    {
        name = value = default;
        var fields = new FieldReader(pair);
        while (fields.TryRead())
        {
            if (fields.Field == 1) name = fields.Bytes;
            else if (fields.Field == 2) value = fields.Bytes;
        }

        return fields.AtEnd && !name.IsEmpty;
    }

    /// <summary>Reads a <c>google.protobuf.Timestamp</c> as milliseconds.</summary>
    private static bool TryReadTime(ReadOnlySpan<byte> time, out long milliseconds)
    {
        milliseconds = 0;
        var fields = new FieldReader(time);
        while (fields.TryRead())
            milliseconds += fields.Field == 1 ? (long)fields.Number * 1000 : (long)fields.Number / 1_000_000;
        return fields.AtEnd;
    }

    private static void AddEscaped(FieldBuffer text, ReadOnlySpan<byte> value)
    {
        while (true)
        {
            var at = value.IndexOfAny((byte)'\\', (byte)'"', (byte)'\n');
            if (at < 0) break;
            text.Raw(value[..at]);
            text.Raw((byte)'\\');
            text.Raw(value[at] == (byte)'\n' ? (byte)'n' : value[at]);
            value = value[(at + 1)..];
        }

        text.Raw(value);
    }

    private static MetricType TypeOf(ulong number) => number switch
    {
        0 => MetricType.Counter,
        1 => MetricType.Gauge,
        2 => MetricType.Summary,
        4 => MetricType.Histogram,
        5 => MetricType.GaugeHistogram,
        _ => MetricType.Unknown,
    };
}

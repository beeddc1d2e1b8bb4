using Weir.Protocol.Batches;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>The result of <see cref="WriteRequestReader.Read"/>.</summary>
public enum WriteToken
{
    /// <summary>A series begins: <see cref="WriteRequestReader.Labels"/> names it.</summary>
    Series,

    /// <summary>A value of the current series at a time.</summary>
    Sample,

    /// <summary>A native histogram of the current series.</summary>
    Histogram,

    /// <summary>An exemplar of the current series.</summary>
    Exemplar,

    /// <summary>The whole request was read.</summary>
    End,

    /// <summary>The request is malformed. <see cref="WriteRequestReader.Fault"/> has the error, and
    /// <see cref="WriteRequestReader.Offset"/> its position.</summary>
    Fault,
}

/// <summary>Walks series and samples of a remote-write 1.0 <c>WriteRequest</c> in wire order, allocating
/// nothing.</summary>
/// <remarks>The input is untrusted, so every length is checked. Unknown fields are skipped, as protobuf requires. All
/// spans point into the request. Concatenated requests are read as one.</remarks>
public ref struct WriteRequestReader
{
    private const int ExemplarTimestampField = 3;
    private const int HistogramTimestampField = 15;

    private FieldReader _series;
    private FieldReader _samples;
    private int _samplesStart;
    private bool _inSeries;

    public WriteRequestReader(ReadOnlySpan<byte> request)
    {
        _series = new FieldReader(request);
        Fault = "";
    }

    /// <summary>The bytes of the current series up to its last label, to be read with a
    /// <see cref="SeriesLabelReader"/>. Equal bytes mean equal labels.</summary>
    public ReadOnlySpan<byte> Labels { get; private set; }

    /// <summary>The time of the current sample, histogram or exemplar, in milliseconds since the Unix epoch.</summary>
    public long Timestamp { get; private set; }

    /// <summary>The value of the current sample.</summary>
    public double Value { get; private set; }

    /// <summary>The current sample, histogram or exemplar in protobuf encoding, without its tag and length.</summary>
    public ReadOnlySpan<byte> Content { get; private set; }

    /// <summary>The error message. Empty unless <see cref="WriteToken.Fault"/> was returned.</summary>
    public string Fault { get; private set; }

    /// <summary>The offset in the request of the error, or of the next field to read.</summary>
    public int Offset { get; private set; }

    /// <summary>Advances to the next sample, histogram or exemplar of the current series, or else to the next
    /// series.</summary>
    public WriteToken Read()
    {
        if (Fault.Length > 0) return WriteToken.Fault;
        while (true)
        {
            while (_inSeries && _samples.TryRead())
            {
                Offset = _samplesStart + _samples.Offset;
                if (_samples.Field is LabelFields.LabelsField or > WriteRequestWriter.HistogramsField) continue;
                return _samples.Type == WireType.Bytes ? ReadSample() : Fail("a sample that is not a message");
            }

            _inSeries = false;
            if (!_series.TryRead()) return _series.AtEnd ? WriteToken.End : Fail("a malformed request");
            Offset = _series.BytesOffset;
            if (_series.Field != WriteRequestWriter.SeriesField) continue;
            return _series.Type == WireType.Bytes ? ReadSeries() : Fail("a series that is not a message");
        }
    }

    /// <summary>Begins a series by finding its labels, and checks that its fields are well-formed.</summary>
    private WriteToken ReadSeries()
    {
        _samplesStart = _series.BytesOffset;
        _samples = new FieldReader(_series.Bytes);
        _inSeries = true;
        Labels = default;
        var fields = new FieldReader(_series.Bytes);
        while (fields.TryRead())
        {
            if (fields.Field != LabelFields.LabelsField) continue;
            if (fields.Type != WireType.Bytes || !SeriesLabelReader.IsPair(fields.Bytes))
                return Fail("a malformed label");
            Labels = _series.Bytes[..fields.Offset];
        }

        if (fields.AtEnd) return WriteToken.Series;
        Offset = _samplesStart + fields.Offset;
        return Fail("a malformed series");
    }

    private WriteToken ReadSample()
    {
        Content = _samples.Bytes;
        Timestamp = 0;
        Value = 0;
        var (token, timestampField) = _samples.Field switch
        {
            WriteRequestWriter.SamplesField => (WriteToken.Sample, WriteRequestWriter.TimestampField),
            WriteRequestWriter.HistogramsField => (WriteToken.Histogram, HistogramTimestampField),
            _ => (WriteToken.Exemplar, ExemplarTimestampField),
        };
        var fields = new FieldReader(Content);
        while (fields.TryRead())
        {
            if (fields.Field == timestampField)
            {
                if (fields.Type != WireType.Varint) return Fail("a timestamp that is not a number");
                Timestamp = (long)fields.Number;
            }
            else if (token == WriteToken.Sample && fields.Field == WriteRequestWriter.ValueField)
            {
                if (fields.Type != WireType.Fixed64) return Fail("a value that is not a double");
                Value = BitConverter.UInt64BitsToDouble(fields.Number);
            }
        }

        return fields.AtEnd ? token : Fail("a malformed sample");
    }

    private WriteToken Fail(string fault)
    {
        Fault = fault;
        return WriteToken.Fault;
    }
}

/// <summary>Walks the labels of a series in wire order.</summary>
/// <remarks>The input must have been validated by <see cref="WriteRequestReader"/>.</remarks>
public ref struct SeriesLabelReader(ReadOnlySpan<byte> labels)
{
    private FieldReader _fields = new(labels);

    /// <summary>The name of the current label, in UTF-8.</summary>
    public ReadOnlySpan<byte> Name { get; private set; }

    /// <summary>The value of the current label, in UTF-8.</summary>
    public ReadOnlySpan<byte> Value { get; private set; }

    /// <returns>False if there are no more labels.</returns>
    public bool Read()
    {
        while (_fields.TryRead())
        {
            if (_fields.Field != LabelFields.LabelsField) continue;
            Name = default;
            Value = default;
            var pair = new FieldReader(_fields.Bytes);
            while (pair.TryRead())
            {
                if (pair.Field == LabelFields.NameField) Name = pair.Bytes;
                else if (pair.Field == LabelFields.ValueField) Value = pair.Bytes;
            }

            return true;
        }

        return false;
    }

    /// <summary>Whether the content of a label field is a pair of strings.</summary>
    internal static bool IsPair(ReadOnlySpan<byte> content)
    {
        var fields = new FieldReader(content);
        while (fields.TryRead())
        {
            if (fields.Field <= LabelFields.ValueField && fields.Type != WireType.Bytes) return false;
        }

        return fields.AtEnd;
    }
}

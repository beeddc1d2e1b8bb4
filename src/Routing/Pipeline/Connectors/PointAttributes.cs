using Weir.Protocol.Protobuf;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>Builds the encoded attributes of a data point. These bytes also identify the point's series.</summary>
internal sealed class PointAttributes
{
    /// <summary><see cref="Written"/> is a protobuf message in which each attribute is a <c>KeyValue</c> with this
    /// field number.</summary>
    public const int PairsField = 1;

    private readonly FieldBuffer _pairs = new();
    private readonly FieldBuffer _pair = new();
    private readonly FieldBuffer _value = new();

    public ReadOnlySpan<byte> Written => _pairs.Written;

    public void Clear() => _pairs.Clear();

    /// <param name="value">An <c>AnyValue</c>.</param>
    public void Add(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        _pair.Clear();
        _pair.Bytes(1, name);
        _pair.Bytes(2, value);
        _pairs.Bytes(PairsField, _pair.Written);
    }

    public void AddText(ReadOnlySpan<byte> name, ReadOnlySpan<byte> text)
    {
        _value.Clear();
        _value.Bytes(1, text);
        Add(name, _value.Written);
    }

    public void AddTruth(ReadOnlySpan<byte> name, bool value)
    {
        _value.Clear();
        _value.Number(2, value ? 1UL : 0);
        Add(name, _value.Written);
    }

    public void AddAll(PointAttributes others) => _pairs.Raw(others.Written);
}

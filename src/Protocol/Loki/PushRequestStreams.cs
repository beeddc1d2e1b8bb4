using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Loki;

/// <summary>Walks the streams of a Loki <c>PushRequest</c> without their entries.</summary>
/// <remarks>Uses the first labels field of each stream, which is where Weir writes the labels.</remarks>
internal ref struct PushRequestStreams(ReadOnlySpan<byte> request)
{
    private readonly ReadOnlySpan<byte> _request = request;
    private FieldReader _fields = new(request);

    /// <summary>Name of the current stream, <c>{a="b"}</c> in UTF-8.</summary>
    public ReadOnlySpan<byte> Labels { get; private set; }

    /// <summary>The current stream with its entries. These bytes are a valid request by themselves.</summary>
    public ReadOnlySpan<byte> Whole { get; private set; }

    /// <returns>False at the end, and at malformed bytes.</returns>
    public bool Read()
    {
        for (var start = _fields.Offset; _fields.TryRead(); start = _fields.Offset)
        {
            if (_fields.Field != PushRequestWriter.StreamsField) continue;
            Whole = _request[start.._fields.Offset];
            Labels = default;
            for (var inner = new FieldReader(_fields.Bytes); Labels.IsEmpty && inner.TryRead();)
                if (inner.Field == PushRequestWriter.LabelsField) Labels = inner.Bytes;
            return true;
        }

        return false;
    }
}

using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Loki;

/// <summary>Iterates over the structured metadata in an encoded entry, or in a sequence of metadata fields
/// alone.</summary>
/// <remarks>The content should have been validated by <see cref="PushRequestReader"/>. A malformed field ends the
/// iteration.</remarks>
public ref struct MetadataReader(ReadOnlySpan<byte> content)
{
    private FieldReader _fields = new(content);

    /// <summary>The name of the current pair, in UTF-8.</summary>
    public ReadOnlySpan<byte> Name { get; private set; }

    /// <summary>The value of the current pair, in UTF-8.</summary>
    public ReadOnlySpan<byte> Value { get; private set; }

    /// <summary>Goes to the next pair.</summary>
    /// <returns>False if there are no more pairs.</returns>
    public bool Read()
    {
        while (_fields.TryRead())
        {
            if (_fields.Field != PushRequestWriter.MetadataField || _fields.Type != WireType.Bytes) continue;

            Name = default;
            Value = default;
            var pair = new FieldReader(_fields.Bytes);
            while (pair.TryRead())
            {
                if (pair.Field == PushRequestWriter.NameField) Name = pair.Bytes;
                else if (pair.Field == PushRequestWriter.ValueField) Value = pair.Bytes;
            }

            return true;
        }

        return false;
    }

    /// <summary>Whether the content of a metadata field is a pair of strings.</summary>
    internal static bool IsPair(ReadOnlySpan<byte> content)
    {
        var fields = new FieldReader(content);
        while (fields.TryRead())
        {
            if (fields.Field <= PushRequestWriter.ValueField && fields.Type != WireType.Bytes) return false;
        }

        return fields.AtEnd;
    }
}

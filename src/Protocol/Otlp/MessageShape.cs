using System.Text;
using System.Text.Json;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Otlp;

/// <summary>The type of a field of an OTLP message, in protobuf and in JSON.</summary>
internal enum FieldContent : byte
{
    /// <summary>A varint; in JSON a number.</summary>
    Number,

    /// <summary>A signed 64-bit varint, written as a string in JSON.</summary>
    Long,

    /// <summary>A varint with its sign in the lowest bit.</summary>
    ZigZag,
    Boolean,

    /// <summary>Eight bytes of an unsigned number.</summary>
    Fixed64,

    /// <summary>Eight bytes of a signed number.</summary>
    SignedFixed64,

    /// <summary>Four bytes of an unsigned number.</summary>
    Fixed32,
    Double,
    Text,
    Bytes,

    /// <summary>A trace id (16 bytes) or a span id (8 bytes), written as hexadecimal in JSON.</summary>
    Id,
    Message,
}

/// <param name="Name">The name of the field in JSON.</param>
/// <param name="Shape">The shape of the nested message, if the field is a message.</param>
internal sealed record FieldShape(
    int Number, string Name, FieldContent Content, bool IsRepeated = false, MessageShape? Shape = null)
{
    public WireType WireType { get; } = Content switch
    {
        FieldContent.Number or FieldContent.Long or FieldContent.ZigZag or FieldContent.Boolean => WireType.Varint,
        FieldContent.Fixed64 or FieldContent.SignedFixed64 or FieldContent.Double => WireType.Fixed64,
        FieldContent.Fixed32 => WireType.Fixed32,
        _ => WireType.Bytes,
    };

    /// <summary><see cref="Name"/> in UTF-8.</summary>
    public byte[] JsonName { get; } = Encoding.UTF8.GetBytes(Name);

    /// <summary>The snake_case name in the .proto file, in UTF-8. JSON may use either name.</summary>
    public byte[] ProtoName { get; } = Encoding.UTF8.GetBytes(JsonNamingPolicy.SnakeCaseLower.ConvertName(Name));

    /// <summary>For an enum: the names of its values, indexed by number. JSON may use the name or the number.</summary>
    public string[] EnumNames { get; init; } = [];

    /// <summary>Whether the field is a repeated number, which protobuf may encode in packed form.</summary>
    public bool CanBePacked => IsRepeated && WireType != WireType.Bytes;
}

/// <summary>The fields of one kind of message.</summary>
internal sealed class MessageShape
{
    /// <summary>The first tag value that needs more than one byte.</summary>
    private const int TagEnd = 0x80;

    private readonly FieldShape?[] _byTag = new FieldShape?[TagEnd];
    private FieldShape?[] _byNumber = [];

    /// <summary>For a log record, a data point or a span: the number of the field with its time. 0 for other
    /// messages.</summary>
    public int TimeField { get; init; }

    /// <summary>The field to use if <see cref="TimeField"/> is absent, or 0 if there is no fallback.</summary>
    public int OtherTimeField { get; init; }

    public IReadOnlyList<FieldShape> Fields { get; private set; } = [];

    /// <summary>Sets the fields, once. This is separate from the constructor because messages can be
    /// recursive.</summary>
    public MessageShape With(params FieldShape[] fields)
    {
        Fields = fields;
        _byNumber = new FieldShape?[fields.Max(field => field.Number) + 1];
        foreach (var field in fields)
        {
            _byNumber[field.Number] = field;
            if (field.Number << 3 < TagEnd) _byTag[field.Number << 3 | (int)field.WireType] = field;
        }

        return this;
    }

    /// <summary>Finds the field for a one-byte tag. The tag must have the field's own wire type.</summary>
    /// <returns>Null if no field has this tag.</returns>
    public FieldShape? FindByTag(byte tag) => tag < TagEnd ? _byTag[tag] : null;

    /// <returns>Null for an unknown field, which may come from a later version of OTLP.</returns>
    public FieldShape? Find(int number) => (uint)number < (uint)_byNumber.Length ? _byNumber[number] : null;
}

using System.Runtime.InteropServices;
using System.Text;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Otlp;

/// <summary>A protobuf message whose fields can be read and changed. Fields are parsed on first access. Parts that are
/// never accessed keep their original bytes, as do fields from later versions of OTLP.</summary>
/// <remarks>The input must have been validated by <see cref="ExportRequest.TryInspect"/>.</remarks>
public sealed class OtlpMessage
{
    private readonly ReadOnlyMemory<byte> _source;
    private List<Field>? _fields; // null until a field is accessed
    private bool _isChanged;
    private int _length; // the encoded length; Settle sets this field and the next
    private bool _isAsItCame;

    /// <summary>Creates an empty message.</summary>
    public OtlpMessage()
    {
        _fields = [];
        _isChanged = true;
    }

    /// <param name="source">Must not change while the message is in use.</param>
    public OtlpMessage(ReadOnlyMemory<byte> source) => _source = source;

    private Span<Field> Fields => CollectionsMarshal.AsSpan(_fields ??= Parse(_source));

    public bool Has(int field) => IndexOf(field) >= 0;

    /// <returns>The raw bits of a numeric field of any type, or 0 if the field is missing.</returns>
    public ulong Number(int field) => IndexOf(field) is var at and >= 0 ? Fields[at].Number : 0;

    /// <returns>0 if the field is missing.</returns>
    public double Double(int field) => BitConverter.UInt64BitsToDouble(Number(field));

    /// <returns>The content of a string or bytes field. Empty if the field is missing.</returns>
    public ReadOnlyMemory<byte> Bytes(int field) => IndexOf(field) is var at and >= 0 ? Fields[at].Bytes : default;

    /// <returns>Empty if the field is missing.</returns>
    public string Text(int field) => Encoding.UTF8.GetString(Bytes(field).Span);

    /// <summary>Whether a string field equals the text. For ASCII text, no string is allocated.</summary>
    public bool IsText(int field, string text)
    {
        var bytes = Bytes(field).Span;
        return Ascii.Equals(bytes, text)
            || (bytes.Length > text.Length && !Ascii.IsValid(text) && Encoding.UTF8.GetString(bytes) == text);
    }

    /// <returns>The message in a field, or null if the field is missing.</returns>
    public OtlpMessage? Message(int field) => IndexOf(field) is var at and >= 0 ? MessageAt(at) : null;

    /// <summary>Returns the message in a field, and adds an empty one if the field is missing.</summary>
    public OtlpMessage GetOrAdd(int field) => Message(field) ?? Add(field);

    /// <summary>All messages of a repeated field, in order. This message must not be changed during the
    /// enumeration.</summary>
    public IEnumerable<OtlpMessage> Messages(int field)
    {
        for (var i = 0; i < Fields.Length; i++)
            if (Fields[i].Id == field) yield return MessageAt(i);
    }

    /// <summary>The raw bits of all numbers of a repeated field, whether it is packed or not.</summary>
    /// <param name="type">The wire type of a single number.</param>
    public List<ulong> Numbers(int field, WireType type)
    {
        var numbers = new List<ulong>();
        foreach (ref readonly var one in Fields)
        {
            if (one.Id != field) continue;
            if (one.Type != WireType.Bytes) numbers.Add(one.Number);
            else AddPacked(one.Bytes.Span, type, numbers);
        }

        return numbers;
    }

    /// <summary>Adds an empty message to a repeated field.</summary>
    public OtlpMessage Add(int field)
    {
        var added = new OtlpMessage();
        Add(field, added);
        return added;
    }

    /// <param name="message">Must not be part of another message that is still in use.</param>
    public void Add(int field, OtlpMessage message) =>
        Append(new Field { Id = field, Type = WireType.Bytes, Message = message });

    public void SetVarint(int field, ulong number) => Set(new Field { Id = field, Number = number });

    public void SetFixed64(int field, ulong number) =>
        Set(new Field { Id = field, Type = WireType.Fixed64, Number = number });

    public void SetFixed32(int field, uint number) =>
        Set(new Field { Id = field, Type = WireType.Fixed32, Number = number });

    public void SetDouble(int field, double number) => SetFixed64(field, BitConverter.DoubleToUInt64Bits(number));

    public void SetText(int field, string text) => SetBytes(field, Encoding.UTF8.GetBytes(text));

    /// <param name="bytes">Must not change while the message is in use.</param>
    public void SetBytes(int field, ReadOnlyMemory<byte> bytes) =>
        Set(new Field { Id = field, Type = WireType.Bytes, Bytes = bytes });

    public void SetMessage(int field, OtlpMessage message) =>
        Set(new Field { Id = field, Type = WireType.Bytes, Message = message });

    public void Clear(int field)
    {
        if (!Has(field)) return;
        _fields!.RemoveAll(one => one.Id == field);
        _isChanged = true;
    }

    /// <summary>Removes messages from a repeated field.</summary>
    /// <returns>The number of messages that were removed.</returns>
    public int RemoveAll(int field, Predicate<OtlpMessage> isUnwanted)
    {
        var kept = 0;
        var count = Fields.Length;
        for (var i = 0; i < count; i++)
        {
            if (Fields[i].Id == field && isUnwanted(MessageAt(i))) continue;
            Fields[kept++] = Fields[i];
        }

        if (kept == count) return 0;
        _fields!.RemoveRange(kept, count - kept);
        _isChanged = true;
        return count - kept;
    }

    /// <summary>Computes the current encoded length of the message. Must be called before
    /// <see cref="Write"/>.</summary>
    /// <param name="isChanged">Whether the message differs from the bytes that it was created from.</param>
    /// <returns>The length in bytes.</returns>
    public int Settle(out bool isChanged)
    {
        isChanged = _isChanged;
        var length = 0;
        if (_fields is not null)
        {
            foreach (ref readonly var field in CollectionsMarshal.AsSpan(_fields))
            {
                var content = field.Bytes.Length;
                if (field.Message is { } message)
                {
                    content = message.Settle(out var isOtherNow);
                    isChanged |= isOtherNow;
                }

                length += BytesOf(field, content);
            }
        }

        _isAsItCame = !isChanged;
        return _length = _isAsItCame ? _source.Length : length;
    }

    /// <param name="destination">At least as long as the result of <see cref="Settle"/>.</param>
    /// <returns>Bytes written.</returns>
    public int Write(Span<byte> destination)
    {
        if (_isAsItCame)
        {
            _source.Span.CopyTo(destination);
            return _length;
        }

        var written = 0;
        foreach (ref readonly var field in CollectionsMarshal.AsSpan(_fields!))
        {
            written += Varint.Write(destination[written..], TagOf(field));
            var rest = destination[written..];
            switch (field.Type)
            {
                case WireType.Varint:
                    written += Varint.Write(rest, field.Number);
                    break;
                case WireType.Fixed64:
                    BitConverter.TryWriteBytes(rest, field.Number);
                    written += sizeof(ulong);
                    break;
                case WireType.Fixed32:
                    BitConverter.TryWriteBytes(rest, (uint)field.Number);
                    written += sizeof(uint);
                    break;
                default:
                    written += WriteContent(field, rest);
                    break;
            }
        }

        return written;
    }

    private static int WriteContent(in Field field, Span<byte> destination)
    {
        var written = Varint.Write(destination, (ulong)(field.Message?._length ?? field.Bytes.Length));
        if (field.Message is { } message) return written + message.Write(destination[written..]);
        field.Bytes.Span.CopyTo(destination[written..]);
        return written + field.Bytes.Length;
    }

    private static int BytesOf(in Field field, int content) => Varint.Bytes(TagOf(field)) + field.Type switch
    {
        WireType.Varint => Varint.Bytes(field.Number),
        WireType.Fixed64 => sizeof(ulong),
        WireType.Fixed32 => sizeof(uint),
        _ => Varint.Bytes((ulong)content) + content,
    };

    private static ulong TagOf(in Field field) => ((ulong)field.Id << 3) | (ulong)field.Type;

    private static List<Field> Parse(ReadOnlyMemory<byte> source)
    {
        var fields = new List<Field>();
        var reader = new FieldReader(source.Span);
        while (reader.TryRead())
        {
            fields.Add(new Field
            {
                Id = reader.Field,
                Type = reader.Type,
                Number = reader.Number,
                Bytes = reader.Type == WireType.Bytes
                    ? source.Slice(reader.BytesOffset, reader.Bytes.Length) : default,
            });
        }

        return fields;
    }

    private static void AddPacked(ReadOnlySpan<byte> packed, WireType type, List<ulong> numbers)
    {
        while (FieldReader.TryReadPacked(ref packed, type, out var number)) numbers.Add(number);
    }

    /// <returns>The index of the field's last occurrence, which wins in protobuf, or -1 if the field is
    /// missing.</returns>
    private int IndexOf(int field)
    {
        var fields = Fields;
        for (var i = fields.Length - 1; i >= 0; i--)
            if (fields[i].Id == field) return i;
        return -1;
    }

    private OtlpMessage MessageAt(int index)
    {
        ref var field = ref Fields[index];
        return field.Message ??= new OtlpMessage(field.Bytes);
    }

    private void Set(in Field field)
    {
        if (IndexOf(field.Id) is var at and >= 0) Fields[at] = field;
        else Append(field);
        _isChanged = true;
    }

    private void Append(in Field field)
    {
        _ = Fields; // parses the existing fields
        _fields!.Add(field);
        _isChanged = true;
    }

    private struct Field
    {
        public int Id;
        public WireType Type;
        public ulong Number;
        public ReadOnlyMemory<byte> Bytes;
        public OtlpMessage? Message; // replaces Bytes once the nested message is accessed
    }
}

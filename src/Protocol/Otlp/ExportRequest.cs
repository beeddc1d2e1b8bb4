using System.Buffers.Binary;
using System.Text.Unicode;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Otlp;

/// <summary>The item count and the time range of an export request.</summary>
/// <param name="Items">The number of log records, data points or spans.</param>
/// <param name="Oldest">The earliest time in nanoseconds since the Unix epoch, or 0 if no item has a time.</param>
/// <param name="Newest">The latest time in nanoseconds since the Unix epoch, or 0 if no item has a time.</param>
public readonly record struct ExportFacts(int Items, long Oldest, long Newest);

/// <summary>Validates a whole OTLP export request without allocating.</summary>
/// <remarks>
/// Logs, metrics and traces are laid out alike: resources hold scopes, scopes hold records. Unknown fields are skipped,
/// as protobuf asks.
/// </remarks>
/// <seealso href="docs/formats/fragment.md"/>
public static class ExportRequest
{
    /// <summary>The maximum nesting depth of messages, including the request itself. Other protobuf parsers have the
    /// same limit.</summary>
    public const int DepthMax = 100;

    internal const int ResourcesField = 1; // the request's field with the resources
    internal const int ScopesField = 2; // a resource's field with the scopes
    internal const int ItemsField = 2; // a scope's field with the records

    /// <param name="fault">The error message with its byte offset, or "" on success.</param>
    /// <returns>False when the request is malformed.</returns>
    public static bool TryInspect(
        OtlpSignal signal, ReadOnlySpan<byte> request, out ExportFacts facts, out string fault) =>
        TryInspect(signal, request, out facts, out fault, out _);

    /// <param name="hasUnknownFields">Whether a field was skipped.</param>
    internal static bool TryInspect(
        OtlpSignal signal, ReadOnlySpan<byte> request, out ExportFacts facts, out string fault,
        out bool hasUnknownFields)
    {
        var inspection = new Inspection { Oldest = long.MaxValue, Newest = long.MinValue };
        var isWhole = inspection.Check(request, OtlpShapes.Of(signal), 0, 1);
        facts = inspection.Newest == long.MinValue
            ? new ExportFacts(inspection.Items, 0, 0)
            : new ExportFacts(inspection.Items, inspection.Oldest, inspection.Newest);
        fault = isWhole ? "" : $"{inspection.Fault} at byte {inspection.Offset} of the request";
        hasUnknownFields = inspection.HasUnknownFields;
        return isWhole;
    }

    private struct Inspection
    {
        public int Items;
        public long Oldest;
        public long Newest;
        public string Fault;
        public int Offset;
        public bool HasUnknownFields;

        /// <param name="start">Where the message begins in the request.</param>
        public bool Check(ReadOnlySpan<byte> message, MessageShape shape, int start, int depth)
        {
            if (depth > DepthMax) return Fail($"more than {DepthMax} levels of nested messages", start);
            var (time, otherTime) = (0UL, 0UL);
            for (var at = 0; at < message.Length;)
            {
                // The fast path for nearly all fields: a known field with a one-byte tag, and a length of one or two
                // bytes.
                var field = shape.FindByTag(message[at]);
                if (field?.WireType == WireType.Bytes
                    && FieldReader.TryReadNearLength(message, at + 1, out var from, out var length))
                {
                    if (!CheckBytes(message.Slice(from, length), field, start + from, depth)) return false;
                    at = from + length;
                    continue;
                }

                if (field?.WireType == WireType.Fixed64
                    && BinaryPrimitives.TryReadUInt64LittleEndian(message[(at + 1)..], out var number))
                {
                    if (field.Number == shape.TimeField) time = number;
                    else if (field.Number == shape.OtherTimeField) otherTime = number;
                    at += 1 + sizeof(ulong);
                    continue;
                }

                var rest = new FieldReader(message[at..]);
                if (!rest.TryRead()) return Fail("a malformed message", start + at);
                if (!CheckField(rest, shape.Find(rest.Field), start + at, depth)) return false;
                at += rest.Offset;
            }

            if (shape.TimeField != 0) Count(time != 0 ? time : otherTime);
            return true;
        }

        /// <param name="shape">Null for an unknown field, which may come from a later version of OTLP.</param>
        /// <param name="start">Where the field begins in the request.</param>
        private bool CheckField(in FieldReader field, FieldShape? shape, int start, int depth)
        {
            HasUnknownFields |= shape is null;
            if (shape is null || (shape.CanBePacked && field.Type == WireType.Bytes)) return true;
            if (field.Type != shape.WireType)
                return Fail($"wrong type for field {shape.Name}", start + field.Offset);
            return field.Type != WireType.Bytes || CheckBytes(field.Bytes, shape, start + field.BytesOffset, depth);
        }

        private bool CheckBytes(ReadOnlySpan<byte> bytes, FieldShape field, int start, int depth) =>
            field.Content switch
            {
                FieldContent.Message => Check(bytes, field.Shape!, start, depth + 1),
                FieldContent.Text => Utf8.IsValid(bytes) || Fail($"invalid UTF-8 in {field.Name}", start),
                FieldContent.Id => bytes.Length is 0 or 8 or 16 || Fail($"invalid ID in {field.Name}", start),
                _ => true,
            };

        private void Count(ulong time)
        {
            Items++;
            if (time is 0 or > long.MaxValue) return;
            Oldest = Math.Min(Oldest, (long)time);
            Newest = Math.Max(Newest, (long)time);
        }

        private bool Fail(string fault, int offset)
        {
            (Fault, Offset) = (fault, offset);
            return false;
        }
    }
}

using Weir.Protocol.Batches;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Otlp;

/// <summary>Replaces invalid UTF-8 in the string fields of an export request with U+FFFD.</summary>
/// <remarks>Other bytes, unknown fields and malformed parts are copied unchanged, so the result must be inspected
/// again.</remarks>
internal static class ExportRepair
{
    /// <returns>A repaired copy, or null if no string needs repair.</returns>
    public static byte[]? Repair(OtlpSignal signal, ReadOnlySpan<byte> request) =>
        Repair(request, OtlpShapes.Of(signal), 1);

    private static byte[]? Repair(ReadOnlySpan<byte> message, MessageShape shape, int depth)
    {
        if (depth > ExportRequest.DepthMax) return null;
        FieldBuffer? repaired = null;
        var copied = 0;
        var fields = new FieldReader(message);
        for (var start = 0; fields.TryRead(); start = fields.Offset)
        {
            var field = fields.Type == WireType.Bytes ? shape.Find(fields.Field) : null;
            var content = field?.Content switch
            {
                FieldContent.Text => TextRepair.RepairUtf8(fields.Bytes),
                FieldContent.Message => Repair(fields.Bytes, field.Shape!, depth + 1),
                _ => null,
            };
            if (content is null) continue;
            repaired ??= new FieldBuffer();
            repaired.Raw(message[copied..start]);
            repaired.Bytes(fields.Field, content);
            copied = fields.Offset;
        }

        repaired?.Raw(message[copied..]);
        return repaired?.Written.ToArray();
    }
}

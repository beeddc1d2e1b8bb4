using System.Text;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Otlp;

/// <summary>An OTLP receiver's response to a request that it has accepted, fully or in part.</summary>
/// <param name="Rejected">The number of records that were permanently rejected. The response does not say which
/// ones.</param>
/// <param name="Message">The reason for the rejection, or a warning. May be empty.</param>
public readonly record struct ExportResponse(long Rejected, string Message)
{
    private const int PartialSuccessField = 1;
    private const int RejectedField = 1;
    private const int MessageField = 2;

    /// <param name="bytes">Empty if all records were accepted.</param>
    /// <returns>False if the response is malformed.</returns>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out ExportResponse response)
    {
        response = new ExportResponse(0, "");
        var fields = new FieldReader(bytes);
        while (fields.TryRead())
        {
            if (fields.Field != PartialSuccessField || fields.Type != WireType.Bytes) continue;
            var partial = new FieldReader(fields.Bytes);
            while (partial.TryRead())
            {
                if (partial.Field == RejectedField) response = response with { Rejected = (long)partial.Number };
                else if (partial.Field == MessageField)
                    response = response with { Message = Encoding.UTF8.GetString(partial.Bytes) };
            }

            if (!partial.AtEnd) return false;
        }

        return fields.AtEnd;
    }
}

using System.Text;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Otlp;

/// <summary>Codes of gRPC that OTLP gives a meaning to.</summary>
public enum RpcCode
{
    Ok = 0,
    Cancelled = 1,
    Unknown = 2,
    InvalidArgument = 3,
    DeadlineExceeded = 4,
    NotFound = 5,
    PermissionDenied = 7,
    ResourceExhausted = 8,
    Aborted = 10,
    OutOfRange = 11,
    Unimplemented = 12,
    Internal = 13,
    Unavailable = 14,
    DataLoss = 15,
    Unauthenticated = 16,
}

/// <summary>A receiver's response to a request that it has rejected: a <c>google.rpc.Status</c>.</summary>
/// <param name="RetryAfter">How long the sender should wait before a retry. Null if the status does not say.</param>
public readonly record struct RpcStatus(RpcCode Code, string Message, TimeSpan? RetryAfter = null)
{
    private const string RetryInfo = "type.googleapis.com/google.rpc.RetryInfo";

    // The field numbers of the status and of its nested messages.
    private const int CodeField = 1;
    private const int MessageField = 2;
    private const int DetailsField = 3;
    private const int TypeField = 1;
    private const int ValueField = 2;
    private const int DelayField = 1;
    private const int SecondsField = 1;
    private const int NanosecondsField = 2;

    /// <returns>False if the status is malformed.</returns>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out RpcStatus status)
    {
        status = new RpcStatus(RpcCode.Ok, "");
        var fields = new FieldReader(bytes);
        while (fields.TryRead())
        {
            status = (fields.Field, fields.Type) switch
            {
                (CodeField, WireType.Varint) => status with { Code = (RpcCode)(int)fields.Number },
                (MessageField, WireType.Bytes) => status with { Message = Encoding.UTF8.GetString(fields.Bytes) },
                (DetailsField, WireType.Bytes) when DelayOf(fields.Bytes) is { } delay =>
                    status with { RetryAfter = delay },
                _ => status,
            };
        }

        return fields.AtEnd;
    }

    public byte[] ToArray()
    {
        var bytes = new FieldBuffer();
        bytes.Number(CodeField, (ulong)Code);
        bytes.Bytes(MessageField, Encoding.UTF8.GetBytes(Message));
        if (RetryAfter is not { } delay) return bytes.Written.ToArray();
        var duration = new FieldBuffer();
        duration.Number(SecondsField, (ulong)(delay.Ticks / TimeSpan.TicksPerSecond));
        duration.Number(NanosecondsField, (ulong)(delay.Ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick));
        var retry = new FieldBuffer();
        retry.Bytes(DelayField, duration.Written);
        var detail = new FieldBuffer();
        detail.Bytes(TypeField, Encoding.ASCII.GetBytes(RetryInfo));
        detail.Bytes(ValueField, retry.Written);
        bytes.Bytes(DetailsField, detail.Written);
        return bytes.Written.ToArray();
    }

    private static TimeSpan? DelayOf(ReadOnlySpan<byte> detail)
    {
        var isRetry = false;
        ReadOnlySpan<byte> value = default;
        var fields = new FieldReader(detail);
        while (fields.TryRead())
        {
            if (fields.Field == TypeField) isRetry = fields.Bytes.SequenceEqual(Encoding.ASCII.GetBytes(RetryInfo));
            else if (fields.Field == ValueField) value = fields.Bytes;
        }

        if (!isRetry) return null;
        var retry = new FieldReader(value);
        while (retry.TryRead())
            if (retry.Field == DelayField) return DurationOf(retry.Bytes);
        return TimeSpan.Zero;
    }

    private static TimeSpan DurationOf(ReadOnlySpan<byte> bytes)
    {
        // about 30 years; larger values are ignored, because they could overflow
        const ulong SecondsMax = 1_000_000_000;
        var ticks = 0L;
        var fields = new FieldReader(bytes);
        while (fields.TryRead())
        {
            if (fields.Number > SecondsMax) continue;
            if (fields.Field == SecondsField) ticks += (long)fields.Number * TimeSpan.TicksPerSecond;
            else if (fields.Field == NanosecondsField) ticks += (long)fields.Number / TimeSpan.NanosecondsPerTick;
        }

        return TimeSpan.FromTicks(ticks);
    }
}

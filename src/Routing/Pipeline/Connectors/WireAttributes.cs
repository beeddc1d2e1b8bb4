using Weir.Protocol.Checksums;
using Weir.Protocol.Protobuf;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>Reads attributes directly from an encoded OTLP message, without allocating.</summary>
internal static class WireAttributes
{
    // The hash seeds are random, so that no sender can choose attributes that collide.
    private static readonly ulong Seed = (ulong)Random.Shared.NextInt64();
    private static readonly ulong OtherSeed = (ulong)Random.Shared.NextInt64();

    /// <param name="owner">A resource, a scope, a span or an event.</param>
    /// <param name="field">The number of the field that holds the owner's attributes.</param>
    /// <param name="value">An <c>AnyValue</c>.</param>
    public static bool TryFind(
        ReadOnlySpan<byte> owner, int field, ReadOnlySpan<byte> name, out ReadOnlySpan<byte> value)
    {
        var fields = new FieldReader(owner);
        while (fields.TryRead())
        {
            if (fields.Field != field || !Content(fields.Bytes, 1).SequenceEqual(name)) continue;
            value = Content(fields.Bytes, 2);
            return true;
        }

        value = default;
        return false;
    }

    /// <returns>The content of a string, bytes or message field. Empty if the field is missing.</returns>
    public static ReadOnlySpan<byte> Content(ReadOnlySpan<byte> message, int field)
    {
        var fields = new FieldReader(message);
        while (fields.TryRead())
            if (fields.Field == field) return fields.Bytes;
        return default;
    }

    /// <summary>Hashes bytes for use as a table key. With 128 bits, collisions between the series of a node are
    /// negligible.</summary>
    public static UInt128 KeyOf(ReadOnlySpan<byte> bytes) =>
        new(TableHash.Of(bytes, Seed), TableHash.Of(bytes, OtherSeed));
}

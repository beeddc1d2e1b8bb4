using System.IO.Hashing;
using System.Numerics;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Builds a hash part by part. It is the same in every process and on every platform.</summary>
internal static class StableHash
{
    /// <summary>2^64 divided by the golden ratio.</summary>
    private const ulong Multiplier = 0x9E3779B97F4A7C15;

    public static ulong Add(ulong hash, ReadOnlySpan<byte> part) => XxHash3.HashToUInt64(part, (long)hash);

    public static ulong Combine(ulong hash, ulong part) => (BitOperations.RotateLeft(hash, 23) ^ part) * Multiplier;
}

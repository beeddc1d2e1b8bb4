using System.IO.Hashing;

namespace Weir.Protocol.Checksums;

/// <summary>A hash for tables that are never stored.</summary>
public static class TableHash
{
    /// <param name="seed">Must be random if the text is untrusted, so that its author cannot provoke
    /// collisions.</param>
    public static ulong Of(ReadOnlySpan<byte> text, ulong seed) => XxHash3.HashToUInt64(text, (long)seed);
}

using System.IO.Hashing;

namespace Weir.Protocol.Checksums;

/// <summary>A hash for tables that are never stored.</summary>
public static class TableHash
{
    /// <param name="seed">Random where whoever chooses the text must not choose the place as well.</param>
    public static ulong Of(ReadOnlySpan<byte> text, ulong seed) => XxHash3.HashToUInt64(text, (long)seed);
}

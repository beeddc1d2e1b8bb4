using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>Vectorized versions of the two scans that touch every byte of a log file: finding line feeds, and checking
/// for plain ASCII. They handle 64 bytes per step, where .NET's own routines handle 16 in a native build.</summary>
internal static class TextScan
{
    private const int Step = 64;

    /// <returns>The index of the first line feed, or -1.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int FindLineFeed(ReadOnlySpan<byte> text)
    {
        var feed = Vector128.Create((sbyte)'\n');
        var at = 0;
        for (; text.Length - at >= Step; at += Step)
        {
            var (a, b) = (Vector128.Equals(Load(text, at), feed), Vector128.Equals(Load(text, at + 16), feed));
            var (c, d) = (Vector128.Equals(Load(text, at + 32), feed), Vector128.Equals(Load(text, at + 48), feed));
            if ((a | b | c | d).ExtractMostSignificantBits() == 0) continue;
            return at + BitOperations.TrailingZeroCount(Join(a, b) | (ulong)Join(c, d) << 32);
        }

        return text[at..].IndexOf((byte)'\n') is >= 0 and var rest ? at + rest : -1;
    }

    /// <summary>Whether the text is all ASCII, without NUL bytes.</summary>
    public static bool IsPlainAscii(ReadOnlySpan<byte> text)
    {
        // Track the smallest byte, compared as signed. It stays positive only if all bytes are ASCII and none is NUL.
        var least = Vector128<sbyte>.One;
        var at = 0;
        for (; text.Length - at >= Step; at += Step)
        {
            least = Vector128.Min(least, Vector128.Min(
                Vector128.Min(Load(text, at), Load(text, at + 16)),
                Vector128.Min(Load(text, at + 32), Load(text, at + 48))));
        }

        return least == Vector128<sbyte>.One && !text[at..].ContainsAnyExceptInRange((byte)1, (byte)0x7F);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<sbyte> Load(ReadOnlySpan<byte> text, int at) =>
        Vector128.LoadUnsafe(ref MemoryMarshal.GetReference(text), (nuint)(uint)at).AsSByte();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint Join(Vector128<sbyte> low, Vector128<sbyte> high) =>
        low.ExtractMostSignificantBits() | high.ExtractMostSignificantBits() << 16;
}

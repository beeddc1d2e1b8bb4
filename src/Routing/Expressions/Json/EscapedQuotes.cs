using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Weir.Routing.Expressions.Json;

/// <summary>Reads JSON strings with many <c>\"</c> escapes, 16 bytes per step. JSON inside a JSON string, as in
/// Docker's log files, has such an escape every few bytes.</summary>
/// <remarks>A step compares each byte with the next one, so it reads 17 bytes.</remarks>
internal static class EscapedQuotes
{
    private const int Step = 16;
    private const int Half = Step / 2;

    /// <summary>A shuffle table. The index is a bit mask of the backslashes among eight bytes, and the value lists the
    /// positions of the other bytes.</summary>
    private static readonly ulong[] Others = ListOthers();

    /// <summary>Skips plain bytes and escaped quotes. May stop before the first other escape.</summary>
    /// <param name="at">The index of a backslash that begins an escape.</param>
    /// <returns>An index that is not inside an escape.</returns>
    public static int Skip(ReadOnlySpan<byte> json, int at)
    {
        for (; json.Length - at > Step; at += Step)
        {
            var next = Load(json, at + 1);
            var stops = ((Find(Load(json, at), '\\') ^ Find(next, '"'))
                | Vector128.Equals(Vector128.Min(next, Vector128.Create((byte)0x1F)), next))
                .ExtractMostSignificantBits();
            if (stops == 0) continue;
            at += BitOperations.TrailingZeroCount(stops);
            break;
        }

        return json[at] == '\\' ? at : at + 1;
    }

    /// <summary>Copies the text and decodes each <c>\"</c>. Stops at any other escape, or when 16 bytes or fewer
    /// remain.</summary>
    /// <param name="to">At least as long as the text. Bytes after the written ones may be overwritten too.</param>
    /// <returns>Bytes read and written.</returns>
    public static (int Read, int Written) Unescape(ReadOnlySpan<byte> text, Span<byte> to)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(to.Length, text.Length);
        var others = Others;
        ref var target = ref MemoryMarshal.GetReference(to);
        var (read, written) = (0, 0);
        for (; text.Length - read > Step; read += Step)
        {
            var block = Load(text, read);
            var slashes = Find(block, '\\').ExtractMostSignificantBits();
            var (low, high) = (slashes & 0xFF, slashes >> Half);
            var places = Vector128.Create(others[low], others[high] + Half * 0x0101_0101_0101_0101UL);
            var kept = Shuffle(block, places.AsByte()).AsUInt64();
            Unsafe.WriteUnaligned(ref Unsafe.Add(ref target, written), kept[0]);
            Unsafe.WriteUnaligned(ref Unsafe.Add(ref target, written + Half - BitOperations.PopCount(low)), kept[1]);

            var escapes = slashes & ~Find(Load(text, read + 1), '"').ExtractMostSignificantBits();
            if (escapes != 0)
            {
                var before = BitOperations.TrailingZeroCount(escapes);
                return (read + before, written + before - BitOperations.PopCount(slashes & ((1u << before) - 1)));
            }

            written += Step - BitOperations.PopCount(slashes);
        }

        return (read, written);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<byte> Load(ReadOnlySpan<byte> text, int at) =>
        Vector128.LoadUnsafe(ref MemoryMarshal.GetReference(text), (nuint)(uint)at);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<byte> Find(Vector128<byte> block, char unit) =>
        Vector128.Equals(block, Vector128.Create((byte)unit));

    /// <summary>Reorders the bytes of a vector. It checks for SSSE3 explicitly, because the native build targets every
    /// x86-64 processor and would not use the instruction otherwise.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<byte> Shuffle(Vector128<byte> block, Vector128<byte> places) =>
        Ssse3.IsSupported ? Ssse3.Shuffle(block, places) : Vector128.ShuffleNative(block, places);

    private static ulong[] ListOthers()
    {
        var others = new ulong[1 << Half];
        for (var slashes = 0; slashes < others.Length; slashes++)
            for (var place = Half - 1; place >= 0; place--)
                if ((slashes >> place & 1) == 0) others[slashes] = others[slashes] << 8 | (uint)place;
        return others;
    }
}

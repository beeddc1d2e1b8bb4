using System.Buffers;
using System.Buffers.Binary;
using System.Net;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>The argument of LogQL's <c>ip("…")</c>: an address, a CIDR network, or two addresses with a dash between
/// them.</summary>
internal sealed record AddressRange(bool IsVersion6, UInt128 First, UInt128 Last)
{
    private static readonly SearchValues<byte> Version4 = SearchValues.Create("0123456789."u8);
    private static readonly SearchValues<byte> Version6 = SearchValues.Create("0123456789abcdefABCDEF:."u8);

    /// <returns>Null if the text is not an address, a network or a range.</returns>
    public static AddressRange? Parse(string text)
    {
        var parts = text.Split(['/', '-'], 2);
        if (Read(System.Text.Encoding.UTF8.GetBytes(parts[0])) is not { } first) return null;
        if (parts.Length == 1) return first;
        if (text[parts[0].Length] == '-')
        {
            return Read(System.Text.Encoding.UTF8.GetBytes(parts[1])) is { } last
                && last.IsVersion6 == first.IsVersion6 && last.First >= first.First
                    ? first with { Last = last.First } : null;
        }

        if (!byte.TryParse(parts[1], out var fixedBits)
            || (first.IsVersion6 ? 128 : 32) - fixedBits is not (>= 0 and var free))
            return null;
        var mask = free == 128 ? UInt128.MaxValue : (UInt128.One << free) - 1;
        return first with { First = first.First & ~mask, Last = first.First | mask };
    }

    /// <summary>Whether the text contains an address of this range.</summary>
    public bool IsIn(ReadOnlySpan<byte> text)
    {
        var letters = IsVersion6 ? Version6 : Version4;
        while (text.IndexOfAny(letters) is >= 0 and var start)
        {
            text = text[start..];
            var length = text.IndexOfAnyExcept(letters) is >= 0 and var end ? end : text.Length;
            if (Read(text[..length].TrimEnd((byte)'.')) is { } found && found.IsVersion6 == IsVersion6
                && found.First >= First && found.First <= Last) return true;
            text = text[length..];
        }

        return false;
    }

    private static AddressRange? Read(ReadOnlySpan<byte> text)
    {
        var isVersion6 = text.Count((byte)':') >= 2;
        // Count the dots, because .NET would also parse 1.2 as an address.
        if ((!isVersion6 && text.Count((byte)'.') != 3) || !IPAddress.TryParse(text, out var address)) return null;
        Span<byte> bytes = stackalloc byte[16];
        if (!address.TryWriteBytes(isVersion6 ? bytes : bytes[12..], out _)) return null;
        var number = BinaryPrimitives.ReadUInt128BigEndian(bytes);
        return new AddressRange(isVersion6, number, number);
    }
}

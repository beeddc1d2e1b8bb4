using System.Buffers;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Checks lines such as <c>backup_bytes{disk="a"} 12</c> that another program wrote.</summary>
internal static class SampleLine
{
    private static readonly SearchValues<byte> NameBytes = SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_:"u8);

    private static readonly string[] Words = ["nan", "inf", "+inf", "-inf", "infinity", "+infinity", "-infinity"];

    /// <param name="line">The line, without leading or trailing whitespace.</param>
    /// <param name="length">The length of the metric name.</param>
    /// <returns>False if the line is not a valid sample, or has a timestamp, which textfiles must not have.</returns>
    public static bool TryReadName(ReadOnlySpan<byte> line, out int length)
    {
        length = LengthOfName(line);
        var rest = line[length..].TrimStart(" \t"u8);
        return length > 0 && TryPassLabels(ref rest) && IsNumber(rest.Trim(" \t"u8));
    }

    private static int LengthOfName(ReadOnlySpan<byte> text)
    {
        var end = text.IndexOfAnyExcept(NameBytes);
        var length = end < 0 ? text.Length : end;
        return length > 0 && text[0] is >= (byte)'0' and <= (byte)'9' ? 0 : length;
    }

    private static bool TryPassLabels(ref ReadOnlySpan<byte> rest)
    {
        if (!rest.StartsWith("{"u8)) return true;
        rest = rest[1..].TrimStart(" \t"u8);
        while (!rest.StartsWith("}"u8))
        {
            var name = LengthOfName(rest);
            rest = rest[name..].TrimStart(" \t"u8);
            if (name == 0 || !rest.StartsWith("="u8)) return false;
            rest = rest[1..].TrimStart(" \t"u8);
            if (!TryPassQuoted(ref rest)) return false;
            rest = rest.TrimStart(" \t"u8);
            if (rest.StartsWith(","u8)) rest = rest[1..].TrimStart(" \t"u8);
            else if (!rest.StartsWith("}"u8)) return false;
        }

        rest = rest[1..];
        return true;
    }

    private static bool TryPassQuoted(ref ReadOnlySpan<byte> rest)
    {
        if (!rest.StartsWith("\""u8)) return false;
        for (var i = 1; i < rest.Length; i++)
        {
            if (rest[i] == '\\') i++;
            else if (rest[i] == '"')
            {
                rest = rest[(i + 1)..];
                return true;
            }
        }

        return false;
    }

    private static bool IsNumber(ReadOnlySpan<byte> text)
    {
        if (TextFields.TryParse(text, out _)) return true;
        foreach (var word in Words)
            if (System.Text.Ascii.EqualsIgnoreCase(text, word)) return true;
        return false;
    }
}

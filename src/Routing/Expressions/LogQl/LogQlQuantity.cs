using System.Buffers;
using System.Globalization;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>Durations and sizes as queries write them.</summary>
public static class LogQlQuantity
{
    /// <summary>The longest text that is converted in a stack buffer. Longer texts use the heap.</summary>
    internal const int StackLengthMax = 128;

    /// <summary>The longest accepted duration, about 126 years. The sum or difference of two such times, in
    /// nanoseconds, fits into 64 bits.</summary>
    private const double SecondsMax = 4e9;

    private static readonly SearchValues<char> NumberCharacters = SearchValues.Create("0123456789.");

    private static readonly (string Unit, double Seconds)[] Times =
    [
        ("ns", 1e-9), ("us", 1e-6), ("µs", 1e-6), ("ms", 1e-3), ("s", 1), ("m", 60), ("h", 3600), ("d", 86400),
        ("w", 604800), ("y", 31536000),
    ];

    private static readonly (string Unit, double Bytes)[] Sizes =
    [
        ("", 1), ("k", 1e3), ("m", 1e6), ("g", 1e9), ("t", 1e12), ("p", 1e15),
        ("ki", 1L << 10), ("mi", 1L << 20), ("gi", 1L << 30), ("ti", 1L << 40), ("pi", 1L << 50),
    ];

    /// <summary>Parses a duration, which is a sequence of numbers with units: <c>1h30m</c>, <c>1.5s</c>.</summary>
    public static bool TryDuration(string text, out TimeSpan duration) => TryDuration(text.AsSpan(), out duration);

    internal static bool TryDuration(ReadOnlySpan<char> text, out TimeSpan duration)
    {
        var seconds = 0.0;
        duration = default;
        var rest = text;
        if (rest.IsEmpty) return false;
        while (!rest.IsEmpty)
        {
            if (!TryNumber(ref rest, out var number) || !TryUnit(ref rest, Times, out var factor)) return false;
            seconds += number * factor;
        }

        if (seconds > SecondsMax) return false;
        duration = TimeSpan.FromSeconds(seconds);
        return true;
    }

    /// <summary>Parses a size: <c>10KB</c>, <c>1.5MiB</c>, <c>2 Gi</c>.</summary>
    public static bool TryBytes(string text, out double bytes) => TryBytes(text.AsSpan(), out bytes);

    internal static bool TryBytes(ReadOnlySpan<char> text, out double bytes)
    {
        Span<char> lower = text.Length <= StackLengthMax ? stackalloc char[StackLengthMax] : new char[text.Length];
        ReadOnlySpan<char> rest = lower[..text.ToLowerInvariant(lower)];
        bytes = 0;
        if (!TryNumber(ref rest, out var number) || rest.IsEmpty) return false;
        rest = (rest is [.. var prefix, 'b'] ? prefix : rest).TrimStart(' ');
        if (!TryUnit(ref rest, Sizes, out var factor)) return false;
        bytes = number * factor;
        return rest.IsEmpty;
    }

    private static bool TryNumber(ref ReadOnlySpan<char> rest, out double number)
    {
        var length = rest.IndexOfAnyExcept(NumberCharacters);
        if (length < 0) length = rest.Length;
        var isNumber = double.TryParse(rest[..length], NumberStyles.Float, CultureInfo.InvariantCulture, out number);
        rest = rest[length..];
        return isNumber;
    }

    private static bool TryUnit(ref ReadOnlySpan<char> rest, (string Unit, double Factor)[] units, out double factor)
    {
        var length = rest.IndexOfAny(NumberCharacters);
        var unit = length < 0 ? rest : rest[..length];
        foreach (var (name, value) in units)
        {
            if (!unit.SequenceEqual(name)) continue;
            factor = value;
            rest = rest[unit.Length..];
            return true;
        }

        factor = 0;
        return false;
    }
}

using System.Buffers;
using System.Globalization;
using System.Text;

namespace Weir.Routing.Expressions.Time;

/// <summary>Durations as Go writes them: <c>1h30m</c>, <c>250ms</c>, <c>1.5s</c>. Resolution is 100 ns.</summary>
public static class GoDuration
{
    /// <summary>The most nanoseconds in one term of a duration, such as "30m". It is more than a <see cref="TimeSpan"/>
    /// can hold, and far less than would overflow a decimal.</summary>
    private const double TermNanosecondsMax = 1e22;

    private static readonly SearchValues<char> Digits = SearchValues.Create("0123456789.");

    private enum Outcome : byte { Valid, Malformed, MissingUnit, UnknownUnit, TooLong }

    /// <summary>Reads a duration.</summary>
    /// <param name="text">The duration as written in the configuration.</param>
    /// <param name="value">The duration; zero when false is returned.</param>
    /// <param name="problem">The reason why the text is invalid; empty when true is returned.</param>
    public static bool TryParse(string text, out TimeSpan value, out string problem)
    {
        var rest = text.AsSpan();
        var outcome = Read(ref rest, out var nanoseconds);
        // Unlike Go, configurations also accept a zero without a unit after other terms.
        if (outcome == Outcome.MissingUnit && rest is "0") outcome = Outcome.Valid;
        var ticks = nanoseconds / TimeSpan.NanosecondsPerTick;
        if (outcome == Outcome.Valid && Int128.Abs(ticks) >= long.MaxValue) outcome = Outcome.TooLong;
        value = outcome == Outcome.Valid ? TimeSpan.FromTicks((long)ticks) : default;
        problem = outcome switch
        {
            Outcome.Valid => "",
            Outcome.MissingUnit => "a duration needs a unit: \"10s\", not \"10\"",
            Outcome.UnknownUnit => DescribeUnknownUnit(rest),
            Outcome.TooLong => "duration is too long",
            _ => "expected a duration such as \"500ms\", \"10s\" or \"1h30m\"",
        };
        return outcome == Outcome.Valid;
    }

    /// <summary>Reads a duration with Go's resolution and range. Allocates nothing.</summary>
    /// <returns>Null if the text is invalid or too long.</returns>
    internal static long? ParseNanoseconds(ReadOnlySpan<char> text)
    {
        if (text is "0" or "+0" or "-0") return 0;
        var isValid = Read(ref text, out var nanoseconds) == Outcome.Valid;
        return isValid && nanoseconds >= long.MinValue && nanoseconds <= long.MaxValue ? (long)nanoseconds : null;
    }

    /// <summary>Writes a duration as Go prints it: <c>1m0s</c>, <c>250ms</c>, <c>0s</c>.</summary>
    public static string Format(TimeSpan value)
    {
        if (value == TimeSpan.Zero) return "0s";
        var text = new StringBuilder(value < TimeSpan.Zero ? "-" : "");
        var ticks = (decimal)Math.Abs((double)value.Ticks);
        if (ticks < TimeSpan.TicksPerSecond)
        {
            var (unit, factor) = ticks >= TimeSpan.TicksPerMillisecond ? ("ms", TimeSpan.TicksPerMillisecond)
                : ticks >= TimeSpan.TicksPerMicrosecond ? ("µs", TimeSpan.TicksPerMicrosecond) : ("ns", 0);
            var number = factor == 0 ? ticks * TimeSpan.NanosecondsPerTick : ticks / factor;
            return text.Append(number.ToString("0.####", CultureInfo.InvariantCulture)).Append(unit).ToString();
        }
        var hours = decimal.Floor(ticks / TimeSpan.TicksPerHour);
        var minutes = decimal.Floor(ticks % TimeSpan.TicksPerHour / TimeSpan.TicksPerMinute);
        if (hours > 0) text.Append(CultureInfo.InvariantCulture, $"{hours:0}h");
        if (hours > 0 || minutes > 0) text.Append(CultureInfo.InvariantCulture, $"{minutes:0}m");
        var seconds = ticks % TimeSpan.TicksPerMinute / TimeSpan.TicksPerSecond;
        return text.Append(seconds.ToString("0.#######", CultureInfo.InvariantCulture)).Append('s').ToString();
    }

    /// <param name="rest">The text. After a failure, it starts at the first invalid term.</param>
    /// <param name="nanoseconds">The sum of the valid terms.</param>
    private static Outcome Read(ref ReadOnlySpan<char> rest, out Int128 nanoseconds)
    {
        nanoseconds = 0;
        var sign = rest is ['-', ..] ? -1 : 1;
        if (rest is ['-' or '+', ..]) rest = rest[1..];
        if (rest.IsEmpty) return Outcome.Malformed;
        while (!rest.IsEmpty)
        {
            SplitTerm(rest, out var digits, out var unit);
            if (unit.IsEmpty) return Outcome.MissingUnit;
            if (!digits.ContainsAnyExcept('.') || digits.Count('.') > 1) return Outcome.Malformed;
            var factor = GetNanoseconds(unit);
            if (factor == 0) return Outcome.UnknownUnit;
            if (!decimal.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
                || (double)number * factor > TermNanosecondsMax) return Outcome.TooLong;
            nanoseconds += sign * (Int128)(number * factor);
            rest = rest[(digits.Length + unit.Length)..];
        }

        return Outcome.Valid;
    }

    private static void SplitTerm(ReadOnlySpan<char> text, out ReadOnlySpan<char> digits, out ReadOnlySpan<char> unit)
    {
        var length = text.IndexOfAnyExcept(Digits);
        digits = length < 0 ? text : text[..length];
        text = text[digits.Length..];
        length = text.IndexOfAny(Digits);
        unit = length < 0 ? text : text[..length];
    }

    /// <returns>0 for an unknown unit.</returns>
    private static long GetNanoseconds(ReadOnlySpan<char> unit) => unit switch
    {
        "ns" => 1,
        "us" or "µs" or "μs" => 1000,
        "ms" => 1_000_000,
        "s" => 1_000_000_000,
        "m" => 60_000_000_000,
        "h" => 3_600_000_000_000,
        _ => 0,
    };

    private static string DescribeUnknownUnit(ReadOnlySpan<char> term)
    {
        SplitTerm(term, out var digits, out var unit);
        var number = double.Parse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture);
        var hours = unit switch { "d" => 24, "w" => 7 * 24, _ => 0 };
        var problem = $"unknown unit \"{unit}\" in duration: the units are ns, us, ms, s, m and h";
        return hours == 0
            ? problem
            : problem + $"; write \"{(number * hours).ToString(CultureInfo.InvariantCulture)}h\"";
    }
}

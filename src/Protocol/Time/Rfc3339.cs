using System.Runtime.CompilerServices;

namespace Weir.Protocol.Time;

/// <summary>RFC 3339 times in UTF-8 to and from nanoseconds since the Unix epoch. Allocates nothing.</summary>
public static class Rfc3339
{
    /// <summary>Longest text written: <c>2024-01-02T03:04:05.123456789Z</c>.</summary>
    public const int BytesMax = 30;

    internal const int DateTimeBytes = 19; // the length of 2024-01-02T03:04:05

    private const int SecondsPerDay = 86_400;
    private const int FractionDigits = 9;
    private const int EpochDayNumber = 719_162; // DateOnly's number of 1970-01-01
    private const int NoNumber = 10_000;

    /// <summary>The factors that convert a fraction to nanoseconds, indexed by its number of digits.</summary>
    private static ReadOnlySpan<int> Scales =>
        [1_000_000_000, 100_000_000, 10_000_000, 1_000_000, 100_000, 10_000, 1_000, 100, 10, 1];

    /// <summary>Reads a whole text: date, <c>T</c> (or a space), time, any fraction, <c>Z</c> or an offset.</summary>
    /// <returns>False if the text has another format, or the date does not exist or is outside the years 1677 to
    /// 2262.</returns>
    public static bool TryParse(ReadOnlySpan<byte> text, out long timestamp) =>
        TryParse(text, out timestamp, out var consumed) && consumed == text.Length;

    /// <summary>Reads the time that the text begins with.</summary>
    /// <param name="timestamp">Nanoseconds since the Unix epoch; further digits of the fraction are cut off.</param>
    /// <param name="consumed">Bytes of the time, its zone included.</param>
    public static bool TryParse(ReadOnlySpan<byte> text, out long timestamp, out int consumed)
    {
        timestamp = 0;
        consumed = 0;
        return text.Length > DateTimeBytes && TryParseMinute(text, out var minute)
            && TryParseRest(text, minute, out timestamp, out consumed);
    }

    /// <summary>Writes the time in UTC as Go's RFC3339Nano does: trailing zeros of the fraction are left out.</summary>
    /// <param name="destination">At least <see cref="BytesMax"/> bytes.</param>
    /// <returns>Bytes written.</returns>
    public static int Write(Span<byte> destination, long timestamp)
    {
        var written = WriteSeconds(destination, timestamp, out var nanos);
        if (nanos != 0)
        {
            destination[written++] = (byte)'.';
            WriteDigits(destination, ref written, nanos, FractionDigits);
            while (destination[written - 1] == '0') written--;
        }

        destination[written++] = (byte)'Z';
        return written;
    }

    /// <summary>Writes the time in UTC with all nine digits, so that texts sort as times do.</summary>
    /// <param name="destination">At least <see cref="BytesMax"/> bytes.</param>
    /// <returns>Bytes written: always <see cref="BytesMax"/>.</returns>
    public static int WriteFixed(Span<byte> destination, long timestamp)
    {
        var written = WriteSeconds(destination, timestamp, out var nanos);
        destination[written++] = (byte)'.';
        WriteDigits(destination, ref written, nanos, FractionDigits);
        destination[written++] = (byte)'Z';
        return written;
    }

    /// <summary>Reads date, hour and minute of a text that is longer than <see cref="DateTimeBytes"/>.</summary>
    internal static bool TryParseMinute(ReadOnlySpan<byte> text, out long seconds)
    {
        seconds = 0;
        if (text[4] != '-' || text[7] != '-' || text[13] != ':') return false;
        if (text[10] is not ((byte)'T' or (byte)'t' or (byte)' ')) return false;

        var year = TwoDigits(text[0], text[1]) * 100 + TwoDigits(text[2], text[3]);
        var month = TwoDigits(text[5], text[6]);
        var day = TwoDigits(text[8], text[9]);
        if (year >= NoNumber || month is < 1 or > 12 || day < 1 || day > Calendar.DaysIn(year, month)) return false;

        var hour = TwoDigits(text[11], text[12]);
        var minute = TwoDigits(text[14], text[15]);
        if (hour > 23 || minute > 59) return false;

        seconds = Calendar.DaysFromEpoch(year, month, day) * SecondsPerDay + hour * 3600 + minute * 60;
        return true;
    }

    /// <summary>Parses the seconds, the fraction and the zone, after <see cref="TryParseMinute"/>.</summary>
    internal static bool TryParseRest(ReadOnlySpan<byte> text, long minute, out long timestamp, out int consumed)
    {
        timestamp = 0;
        consumed = 0;
        var second = TwoDigits(text[17], text[18]);
        if (text[16] != ':' || second > 60) return false; // 60: a leap second reads as the next second

        var at = DateTimeBytes;
        if (!TryParseFraction(text, ref at, out var nanos)) return false;
        if (!TryParseZone(text, ref at, out var offset)) return false;
        if (!TryToNanoseconds(minute + second - offset, nanos, out timestamp)) return false;

        consumed = at;
        return true;
    }

    /// <returns>The value of the two digits. If either is not a digit, <see cref="NoNumber"/>, which fails every range
    /// check.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int TwoDigits(byte tens, byte ones)
    {
        var (high, low) = (tens - '0', ones - '0');
        return (uint)high > 9 || (uint)low > 9 ? NoNumber : high * 10 + low;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryParseFraction(ReadOnlySpan<byte> text, ref int at, out int nanos)
    {
        nanos = 0;
        if (text[at] is not ((byte)'.' or (byte)',')) return true;

        var start = ++at;
        var end = Math.Min(text.Length, start + FractionDigits);
        for (; at < end && (uint)(text[at] - '0') <= 9; at++) nanos = nanos * 10 + (text[at] - '0');
        var digits = at - start;
        nanos *= Scales[digits];
        while (at < text.Length && (uint)(text[at] - '0') <= 9) at++;
        return digits > 0;
    }

    private static bool TryToNanoseconds(long seconds, int nanos, out long timestamp)
    {
        timestamp = seconds * UnixNanoseconds.PerSecond + nanos;
        if (Math.Abs(seconds) < long.MaxValue / UnixNanoseconds.PerSecond) return true;

        // Only part of the first and of the last second of the range fits into 64 bits.
        if ((Int128)seconds * UnixNanoseconds.PerSecond + nanos == timestamp) return true;

        timestamp = 0;
        return false;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryParseZone(ReadOnlySpan<byte> text, ref int at, out int offset)
    {
        offset = 0;
        if (at >= text.Length) return false;

        var sign = text[at++];
        if (sign is (byte)'Z' or (byte)'z') return true;
        if (sign is not ((byte)'+' or (byte)'-') || text.Length - at < 5 || text[at + 2] != ':') return false;
        var hours = TwoDigits(text[at], text[at + 1]);
        var minutes = TwoDigits(text[at + 3], text[at + 4]);
        if (hours > 23 || minutes > 59) return false;

        at += 5;
        offset = (hours * 3600 + minutes * 60) * (sign == '-' ? -1 : 1);
        return true;
    }

    private static int WriteSeconds(Span<byte> destination, long timestamp, out int nanos)
    {
        var seconds = Math.DivRem(timestamp, UnixNanoseconds.PerSecond, out var rest);
        if (rest < 0)
        {
            rest += UnixNanoseconds.PerSecond;
            seconds--;
        }

        nanos = (int)rest;
        var days = Math.DivRem(seconds, SecondsPerDay, out var ofDay);
        if (ofDay < 0)
        {
            ofDay += SecondsPerDay;
            days--;
        }

        var date = DateOnly.FromDayNumber((int)days + EpochDayNumber);
        var written = 0;
        WriteDigits(destination, ref written, date.Year, 4);
        destination[written++] = (byte)'-';
        WriteDigits(destination, ref written, date.Month, 2);
        destination[written++] = (byte)'-';
        WriteDigits(destination, ref written, date.Day, 2);
        destination[written++] = (byte)'T';
        WriteDigits(destination, ref written, (int)(ofDay / 3600), 2);
        destination[written++] = (byte)':';
        WriteDigits(destination, ref written, (int)(ofDay / 60 % 60), 2);
        destination[written++] = (byte)':';
        WriteDigits(destination, ref written, (int)(ofDay % 60), 2);
        return written;
    }

    private static void WriteDigits(Span<byte> destination, ref int written, int number, int digits)
    {
        for (var i = digits - 1; i >= 0; i--)
        {
            destination[written + i] = (byte)('0' + number % 10);
            number /= 10;
        }

        written += digits;
    }
}

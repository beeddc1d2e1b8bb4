using System.Runtime.Intrinsics;

namespace Weir.Protocol.Time;

/// <summary>Parses the timestamps of consecutive lines, as <see cref="Rfc3339"/> does. It caches the date, hour and
/// minute, which consecutive lines mostly share.</summary>
internal struct Rfc3339Reader
{
    private Vector128<byte> _minuteText; // the last parsed prefix, such as 2024-01-02T03:04
    private long? _minute;

    /// <inheritdoc cref="Rfc3339.TryParse(ReadOnlySpan{byte}, out long)"/>
    public bool TryParse(ReadOnlySpan<byte> text, out long timestamp)
    {
        timestamp = 0;
        if (text.Length <= Rfc3339.DateTimeBytes) return false;
        if (_minute is not { } minute || Vector128.Create(text) != _minuteText)
        {
            if (!Rfc3339.TryParseMinute(text, out minute)) return false;
            (_minuteText, _minute) = (Vector128.Create(text), minute);
        }

        return Rfc3339.TryParseRest(text, minute, out timestamp, out var consumed) && consumed == text.Length;
    }
}

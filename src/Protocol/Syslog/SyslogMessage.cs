namespace Weir.Protocol.Syslog;

/// <summary>The fields of a syslog message. All spans point into the original message, and missing fields are
/// empty.</summary>
public ref struct SyslogMessage
{
    /// <summary>Largest priority: facility local7, severity debug.</summary>
    public const int PriorityMax = 191;

    /// <summary>Facility times eight plus severity.</summary>
    public int Priority { get; internal set; }

    public readonly int Facility => Priority >> 3;

    public readonly int Severity => Priority & 7;

    /// <summary>Whether the message says when it was made.</summary>
    public bool HasTimestamp { get; internal set; }

    /// <summary>Nanoseconds since the Unix epoch.</summary>
    public long Timestamp { get; internal set; }

    public ReadOnlySpan<byte> Hostname { get; internal set; }

    /// <summary>APP-NAME of RFC 5424, the tag of RFC 3164.</summary>
    public ReadOnlySpan<byte> AppName { get; internal set; }

    public ReadOnlySpan<byte> ProcessId { get; internal set; }

    public ReadOnlySpan<byte> MessageId { get; internal set; }

    /// <summary>Cisco's counter of sent messages, without leading zeros.</summary>
    public ReadOnlySpan<byte> MessageCounter { get; internal set; }

    /// <summary>Cisco's counter of generated messages, without leading zeros.</summary>
    public ReadOnlySpan<byte> Sequence { get; internal set; }

    /// <summary>All elements with their brackets; <see cref="StructuredDataReader"/> walks them.</summary>
    public ReadOnlySpan<byte> StructuredData { get; internal set; }

    /// <summary>The message text. A byte order mark after the structured data of RFC 5424 is removed.</summary>
    public ReadOnlySpan<byte> Text { get; internal set; }

    /// <summary>Creates a message that has only text and no other fields.</summary>
    public static SyslogMessage OfText(ReadOnlySpan<byte> text)
    {
        SyslogMessage message = default;
        message.Text = text;
        return message;
    }

    /// <summary>Parses the priority at the start of a message, such as <c>&lt;34&gt;</c>.</summary>
    /// <returns>The length of the priority, or 0 if it is missing or above <see cref="PriorityMax"/>.</returns>
    internal static int ReadPriority(ReadOnlySpan<byte> text, out int priority)
    {
        priority = 0;
        if (text.IsEmpty || text[0] != '<') return 0;
        for (var i = 1; i < Math.Min(text.Length, 5); i++)
        {
            if (text[i] == '>') return i > 1 && priority <= PriorityMax ? i + 1 : 0;
            if ((uint)(text[i] - '0') > 9) return 0;
            priority = priority * 10 + (text[i] - '0');
        }

        return 0;
    }
}

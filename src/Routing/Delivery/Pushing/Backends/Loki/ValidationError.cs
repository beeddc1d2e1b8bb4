using System.Text.RegularExpressions;
using Weir.Routing.Delivery.Pushing.Bodies;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>The checks of Loki's distributor that reject a stream or an entry, and keep the rest of the request.
/// </summary>
internal enum ValidationKind : byte
{
    Unknown,

    /// <summary>The labels are invalid, so the whole stream is rejected.</summary>
    Labels,

    TooOld,
    TooNew,
    LineTooLong,
    MetadataDisallowed,
    MetadataTooLarge,
    MetadataTooMany,
}

/// <summary>One error in a 400 of Loki's push API or OTLP endpoint. Both have the same texts.</summary>
/// <param name="Stream">The stream's labels in Loki's format; empty if the kind is unknown.</param>
/// <param name="Limit">A time in Unix nanoseconds, a size or a count.</param>
internal sealed partial record ValidationError(ValidationKind Kind, string Stream, long Limit)
{
    private static readonly ValidationError Unknown = new(ValidationKind.Unknown, "", 0);

    // Loki's error texts, from pkg/validation/validate.go. "label value too long" must be checked first, because it
    // quotes a value that can contain any words.
    private static readonly Row[] Rows =
    [
        new("label value too long", ValidationKind.Labels),
        new("label name too long", ValidationKind.Labels),
        new("label names; limit", ValidationKind.Labels),
        new("duplicate label name", ValidationKind.Labels),
        new("missing required labels", ValidationKind.Labels),
        new("timestamp too old", ValidationKind.TooOld, "oldest acceptable timestamp is: "),
        new("timestamp too new", ValidationKind.TooNew, "timestamp too new: "),
        new("max entry size", ValidationKind.LineTooLong, "entry size '"),
        new("includes structured metadata", ValidationKind.MetadataDisallowed),
        new("structured metadata too large", ValidationKind.MetadataTooLarge, "limit: '"),
        new("too many structured metadata labels", ValidationKind.MetadataTooMany, "limit: '"),
    ];

    /// <summary>Whether every entry for which <see cref="Rejects"/> is true was certainly rejected. For the other
    /// kinds, the number of errors in Loki's response has to confirm that: Loki rounds a "too new" timestamp down to
    /// the second, and a tenant's settings decide which attributes are metadata.</summary>
    public bool IsCertain => Kind is ValidationKind.Labels or ValidationKind.TooOld or ValidationKind.LineTooLong;

    public static ValidationError Read(string text)
    {
        // A text that names two streams describes more than one error.
        if (NamedStream().Matches(text) is not [var named]) return Unknown;
        var stream = named.Groups[1];
        var words = text.Remove(stream.Index, stream.Length);
        var row = Array.Find(Rows, row => words.Contains(row.Words, StringComparison.OrdinalIgnoreCase));
        if (row is null) return Unknown;
        var limit = row.Kind switch
        {
            ValidationKind.Labels or ValidationKind.MetadataDisallowed => 0,
            ValidationKind.TooOld or ValidationKind.TooNew => RefusalText.TimeAfter(words, row.BeforeLimit),
            _ => RefusalText.NumberAfter(words, row.BeforeLimit),
        };
        return limit is null ? Unknown : new ValidationError(row.Kind, stream.Value, limit.Value);
    }

    /// <summary>Whether a text has the ending of one of these errors, which shows that it was not truncated.</summary>
    public static bool HasEnding(string text) => Ending().IsMatch(text);

    /// <param name="entry">An entry of the stream that the error names.</param>
    public bool Rejects(PushEntry entry) => Kind switch
    {
        ValidationKind.Labels => true,
        ValidationKind.TooOld => entry.Timestamp < Limit,
        ValidationKind.TooNew => entry.Timestamp >= Limit,
        ValidationKind.LineTooLong => entry.LineBytes > Limit,
        ValidationKind.MetadataTooLarge => entry.Metadata.Bytes > Limit,
        ValidationKind.MetadataDisallowed or ValidationKind.MetadataTooMany => entry.Metadata.Pairs > Limit,
        _ => false,
    };

    [GeneratedRegex("""stream '?(\{(?>[^"{}]+|"(?>[^"\\]+|\\.)*")*\})""")]
    private static partial Regex NamedStream();

    [GeneratedRegex(
        """(\dZ|[+-]\d\d:\d\d|length '\d+' bytes|(enable|increase) it\.?|; limit \d+|(long|name): '[^']*'|"\})\s*\z"""
        + """|\(policy: '[^']*'\)\s*\z""",
        RegexOptions.RightToLeft)]
    private static partial Regex Ending();

    private sealed record Row(string Words, ValidationKind Kind, string BeforeLimit = "");
}

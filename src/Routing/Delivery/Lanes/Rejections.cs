using System.Text.RegularExpressions;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Classifies the responses with which endpoints reject entries.</summary>
internal static partial class Rejections
{
    // Phrases from the error responses of Loki, Prometheus and Mimir.
    private static readonly (string Words, FaultKind Kind)[] Responses =
    [
        ("active stream limit", RejectionFaults.StreamLimit),
        ("stream limit exceeded", RejectionFaults.StreamLimit),
        ("series limit", RejectionFaults.SeriesLimit),
        ("timestamp too new", RejectionFaults.TooNew),
        ("too far behind", RejectionFaults.TooFarBehind),
        ("timestamp too old", RejectionFaults.TooOld),
        ("too far in the future", RejectionFaults.TooNew),
        ("out of bounds", RejectionFaults.LateSamples),
        ("too old sample", RejectionFaults.LateSamples),
        ("sample-timestamp-too-old", RejectionFaults.LateSamples),
        ("mimir-too-far-in-past", RejectionFaults.LateSamples),
        ("out of order sample", RejectionFaults.LateSamples),
        ("sample-out-of-order", RejectionFaults.LateSamples),
        ("duplicate sample", RejectionFaults.DuplicateSamples),
        ("sample-duplicate-timestamp", RejectionFaults.DuplicateSamples),
    ];

    /// <param name="reason">A <see cref="DropReason"/>.</param>
    public static FaultKind Classify(string tenant, string reason, string response) => reason switch
    {
        DropReason.TooManyTenants => RejectionFaults.TooManyTenants,
        DropReason.TenantRefused when tenant == TenantChoice.Overflow => RejectionFaults.TooManyTenants,
        DropReason.TenantRefused or DropReason.TenantTooLong => RejectionFaults.InvalidTenant,
        DropReason.RetriesExhausted => RejectionFaults.RetriesExhausted,
        DropReason.IngestionBlocked => RejectionFaults.Blocked,
        DropReason.StreamLimitReached => RejectionFaults.StreamLimit,
        _ => Classify(response),
    };

    /// <summary>Classifies a response by its text. Quoted label values are ignored, because they can contain any
    /// words.</summary>
    public static FaultKind Classify(string response) => Find(response).Kind ?? RejectionFaults.Other;

    /// <returns>The fixed words by which a response is classified, if it has any.</returns>
    public static string? FindWords(string response) => Find(response).Words;

    private static (string? Words, FaultKind? Kind) Find(string response)
    {
        var text = LabelValue().Replace(response, "");
        return Array.Find(Responses, one => text.Contains(one.Words, StringComparison.OrdinalIgnoreCase));
    }

    [GeneratedRegex("""
        ="(?:[^"\\]|\\.)*"
        """)]
    public static partial Regex LabelValue();
}

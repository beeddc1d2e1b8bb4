using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Successes;

/// <summary>The result of testing a URL with an invalid request, which every real receiver rejects. The spool stores
/// the names.</summary>
internal enum UrlTest : byte
{
    None,

    /// <summary>The invalid request was rejected, so a real receiver answers at this URL.</summary>
    Rejected,

    /// <summary>The invalid request succeeded. Delivery continues, but is unverified.</summary>
    Succeeded,

    /// <summary>The invalid request succeeded, and the lanes keep their data.</summary>
    Held,

    /// <summary>No test got a conclusive answer.</summary>
    Abandoned,

    /// <summary>An operator has vouched for the URL.</summary>
    Accepted,
}

/// <summary>How far a 2xx response can be trusted to come from a real receiver.</summary>
internal enum SuccessKind : byte
{
    Trusted,

    /// <summary>The URL is tested when a test is due, but the data counts as delivered whatever the result.</summary>
    Doubtful,

    /// <summary>The URL is tested, and the data is kept if the invalid test request succeeds.</summary>
    Suspicious,

    /// <summary>The data is kept unless the URL rejects an invalid test request.</summary>
    Unproven,

    /// <summary>The same URL has responded differently before. Only several tests and a resent push can prove the
    /// success.</summary>
    Unusual,
}

/// <summary>The stored history of a URL.</summary>
/// <param name="Former">The success response that the URL's endpoint has had, at this or an earlier URL.</param>
/// <param name="IsExempt">The URL was in use without a test, so no test holds its lanes.</param>
internal readonly record struct UrlFacts(SuccessRecord? Record, SuccessShape? Former, UrlTest Test, bool IsExempt)
{
    /// <summary>Whether the URL has accepted the invalid request of <c>weir doctor</c>. A 204 does not refute that, so
    /// the flag stays until a test is rejected.</summary>
    public bool IsFlagged { get; init; }

    public bool IsUnverified => Test == UrlTest.Succeeded || (IsFlagged && Test != UrlTest.Held);
}

/// <summary>Decides whether a success comes from a receiver. Pure.</summary>
/// <seealso href="docs/reference/answers.md"/>
internal static class SuccessRules
{
    public const int NoContent = 204;

    public static bool IsRejection(in PushAnswer test) => test.Status is 400 or 415 or 422;

    public static SuccessKind Classify(KnownUrl url, in UrlFacts facts, string lane, SuccessShape shape)
    {
        var record = facts.Record;
        var isProven = facts.Test is UrlTest.Rejected or UrlTest.Accepted;
        if (record is not null && !shape.Matches(record.Usual))
        {
            // Trust a 204 where one is expected: the recorded response may have come from a wrong site, since
            // corrected.
            var isCorrected = shape.Status == NoContent && url.ExpectsNoContent && !isProven;
            return isCorrected || record.HasLearned(lane, shape) ? SuccessKind.Trusted : SuccessKind.Unusual;
        }

        if (shape.Status == NoContent || shape.Body == SuccessBody.Message) return SuccessKind.Trusted;
        if (isProven || facts.Test == UrlTest.Abandoned) return SuccessKind.Trusted;
        if (facts.IsExempt) return url.ExpectsNoContent ? SuccessKind.Doubtful : SuccessKind.Trusted;

        var isNewUrl = record is null && facts.Test == UrlTest.None;
        var hasChanged = isNewUrl && facts.Former is not null && !shape.Matches(facts.Former);
        if (hasChanged || facts.Test == UrlTest.Held) return SuccessKind.Unproven;
        if (url.IsRoot) return SuccessKind.Suspicious;
        return url.ExpectsNoContent ? SuccessKind.Doubtful : SuccessKind.Trusted;
    }
}

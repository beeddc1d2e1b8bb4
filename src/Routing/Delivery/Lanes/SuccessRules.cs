using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>What a request that no receiver can decode has shown about a URL. The names are stored.</summary>
internal enum UrlTest : byte
{
    None,

    /// <summary>The test was rejected, so a receiver answers.</summary>
    Rejected,

    /// <summary>The test succeeded. Delivery goes on, without proof.</summary>
    Succeeded,

    /// <summary>The test succeeded, and the lanes keep their data.</summary>
    Held,

    /// <summary>No test got a conclusive answer.</summary>
    Abandoned,

    /// <summary>An operator has vouched for the URL.</summary>
    Accepted,
}

/// <summary>What a 2xx is worth.</summary>
internal enum SuccessKind : byte
{
    Trusted,

    /// <summary>It is tested when a test is due, but the data is delivered whatever the result.</summary>
    Doubtful,

    /// <summary>It is tested, and the data is kept if the test succeeds.</summary>
    Suspicious,

    /// <summary>The data is kept unless a test is rejected.</summary>
    Unproven,

    /// <summary>The same URL has answered differently before. Only several tests and a resent push prove it.</summary>
    Unusual,
}

/// <summary>What is stored about a URL.</summary>
/// <param name="Former">How its endpoint has reported success at any URL.</param>
/// <param name="IsUpgraded">A release without these tests has run with this URL.</param>
internal readonly record struct UrlFacts(SuccessRecord? Record, SuccessShape? Former, UrlTest Test, bool IsUpgraded)
{
    /// <summary>The doctor's test has succeeded. A 204 does not refute that, so it lasts until a test is rejected.
    /// </summary>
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
            // The recorded answer may be that of another site, whose route has been corrected since.
            var isCorrected = shape.Status == NoContent && url.ExpectsNoContent && !isProven;
            return isCorrected || record.HasLearned(lane, shape) ? SuccessKind.Trusted : SuccessKind.Unusual;
        }

        if (shape.Status == NoContent || shape.Body == SuccessBody.Message) return SuccessKind.Trusted;
        if (isProven || facts.Test == UrlTest.Abandoned) return SuccessKind.Trusted;
        if (facts.IsUpgraded) return url.ExpectsNoContent ? SuccessKind.Doubtful : SuccessKind.Trusted;

        var isNewUrl = record is null && facts.Test == UrlTest.None;
        var hasChanged = isNewUrl && facts.Former is not null && !shape.Matches(facts.Former);
        if (hasChanged || facts.Test == UrlTest.Held) return SuccessKind.Unproven;
        if (url.IsRoot) return SuccessKind.Suspicious;
        return url.ExpectsNoContent ? SuccessKind.Doubtful : SuccessKind.Trusted;
    }
}

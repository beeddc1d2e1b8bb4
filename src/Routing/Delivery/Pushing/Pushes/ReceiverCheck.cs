using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Successes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>The result so far of testing whether a 2xx response came from a real receiver. Each test is an invalid
/// request, which a real receiver rejects.</summary>
internal enum ReceiverTest : byte
{
    /// <summary>Another test has to be sent.</summary>
    Incomplete,

    /// <summary>The server rejects invalid requests. Its new success response is accepted if the resent push gets it
    /// again.</summary>
    Passed,

    /// <summary>The tested response was a first success at this URL, and counts as a delivery. The push is not sent
    /// again.</summary>
    Delivered,

    /// <summary>The server accepts anything, or its response is inconclusive.</summary>
    Failed,
}

/// <summary>Distinguishes a real receiver's 2xx from that of another site, which can respond when an ingress has lost
/// its route. The test is a request that cannot be decoded, which a receiver rejects. Each lane has one instance. It
/// does no I/O.</summary>
/// <param name="url">The endpoint's entry in the success history; null if its successes are not checked.</param>
/// <seealso href="docs/reference/answers.md"/>
internal sealed class ReceiverCheck(KnownUrl? url, string lane)
{
    private const int RejectionsMin = 3;

    /// <summary>How many invalid test requests in a row must be rejected once another site has accepted one. The usual
    /// three are too few: if one of two ingress replicas has lost the route, all three would reach the receiver once in
    /// eight times.</summary>
    private const int RejectionsAfterOtherSiteMin = 32;

    private static readonly TimeSpan PassedFor = TimeSpan.FromMinutes(1);

    private int _rejections; // consecutive invalid test requests that were rejected
    private SuccessShape? _ofOtherSite; // the last success response to an invalid test request
    private PassedTests? _passed;
    private SuccessKind _untested; // the kind of the last success that needed a test
    private bool _wasAnswered;

    /// <summary>Whether the last push got a 2xx that may have come from another site than the receiver, or the URL is
    /// known to accept any request. Queries may then reach the wrong site too.</summary>
    public bool IsSuspect => url is not null && (url.History.IsSuspect(url, lane) || IsHeld);

    /// <summary>Whether the URL is known to accept any request, even an invalid one. The lane then keeps its data, and
    /// sends only test requests.</summary>
    public bool IsHeld => url?.History.Read(url) is { Test: UrlTest.Held, IsExempt: false };

    /// <summary>Whether the URL is known to accept any request, even an invalid one, but gets the data
    /// nevertheless.</summary>
    public bool IsUnverified => url?.History.Read(url).IsUnverified == true;

    /// <summary>Whether requests may be sent in parallel. The first request to a URL is sent alone, because a test of
    /// the receiver confirms only the response directly before it.</summary>
    public bool AllowsParallel => url is null || (!IsHeld && (_wasAnswered || url.History.Read(url).Record != null));

    /// <summary>Inspects the response to each request with entries, and marks a 2xx for which the receiver has to be
    /// tested.</summary>
    /// <param name="isParallel">True if the request was one of several in parallel. A test that can wait is then left
    /// to a later request.</param>
    public PushAnswer Review(in PushAnswer answer, TimeSpan now, bool isParallel)
    {
        if (url is null) return answer;
        _wasAnswered |= answer.Status is (>= 200 and < 300) or 400;
        var passed = _passed;
        _rejections = 0;
        // After the server has passed the tests, the push is resent to confirm its new success response. Remember the
        // passed tests after a 400 or 409, because Prometheus rejects the resent push as out of order, and answers with
        // a success only during the search that follows.
        if (answer.Status is not (400 or 409)) _passed = null;
        var kind = url.History.Note(url, lane, answer.Shape);
        if (kind == SuccessKind.Trusted) return answer;
        if (kind != SuccessKind.Unusual)
        {
            _untested = kind;
            var canWait = isParallel && kind == SuccessKind.Doubtful;
            var isDue = kind == SuccessKind.Unproven || (!canWait && url.History.IsTestDue(url));
            return answer with { IsUntested = isDue };
        }

        var isProven = passed is not null && passed.Shape == answer.Shape && now - passed.At < PassedFor;
        if (isProven) url.History.Accept(lane, UrlTest.Rejected);
        return answer with { IsUnusual = !isProven };
    }

    /// <param name="unusual">The answer to the push.</param>
    /// <param name="test">The answer to the undecodable bytes.</param>
    public ReceiverTest NoteTest(in PushAnswer unusual, in PushAnswer test, TimeSpan now)
    {
        if (unusual.IsUntested) return NoteFirstTest(url!, unusual.Shape, test);
        if (!SuccessRules.IsRejection(test))
        {
            _ofOtherSite = test.Shape ?? _ofOtherSite;
            return ReceiverTest.Failed;
        }

        _rejections++;
        var needed = unusual.Shape == _ofOtherSite ? RejectionsAfterOtherSiteMin : RejectionsMin;
        if (_rejections < needed) return ReceiverTest.Incomplete;
        _passed = new PassedTests(unusual.Shape, now);
        return ReceiverTest.Passed;
    }

    /// <summary>Records a success as suspicious, so that the lane keeps its data.</summary>
    public PushAnswer Hold(in PushAnswer success)
    {
        url!.History.AddSuspect(url, lane, success.Shape!);
        var failure = url.IsRoot ? EndpointFaults.MissingPath : null;
        return success with { IsUntested = false, IsUnusual = true, Failure = failure };
    }

    private ReceiverTest NoteFirstTest(KnownUrl tested, SuccessShape? shape, in PushAnswer test)
    {
        var result = UrlTest.None;
        if (SuccessRules.IsRejection(test))
        {
            _rejections++;
            if (IsHeld && _rejections < RejectionsAfterOtherSiteMin) return ReceiverTest.Incomplete;
            result = UrlTest.Rejected;
        }
        else if (test.Shape is not null) result = _untested == SuccessKind.Doubtful ? UrlTest.Succeeded : UrlTest.Held;
        else if (_untested == SuccessKind.Unproven || IsHeld) return ReceiverTest.Failed;

        tested.History.NoteTest(tested, shape, result);
        return result == UrlTest.Held ? ReceiverTest.Failed : ReceiverTest.Delivered;
    }

    private sealed record PassedTests(SuccessShape? Shape, TimeSpan At);
}

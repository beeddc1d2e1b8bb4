using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Pushes;

/// <summary>What the tests of an unusual success have shown so far.</summary>
internal enum ReceiverTest : byte
{
    /// <summary>Another test has to be sent.</summary>
    Incomplete,

    /// <summary>The server decodes its requests. The answer is learned if the resent push gets it again.</summary>
    Passed,

    /// <summary>The server accepts anything, or its answer shows nothing.</summary>
    Failed,
}

/// <summary>Tells a receiver's 2xx from that of another site, which answers when an ingress has lost its route. A
/// receiver rejects bytes that it cannot decode. Each lane has one. No I/O.</summary>
/// <param name="url">Null if the endpoint has none.</param>
/// <seealso href="docs/reference/answers.md"/>
internal sealed class ReceiverCheck(KnownUrl? url, string lane)
{
    private const int RejectionsMin = 3;

    /// <summary>If only one of two ingress replicas has lost the route, three tests in a row reach the receiver once in
    /// eight times.</summary>
    private const int RejectionsAfterOtherSiteMin = 32;

    private static readonly TimeSpan PassedFor = TimeSpan.FromMinutes(1);

    private int _rejections; // in a row
    private SuccessShape? _ofOtherSite; // the last success of a test
    private PassedTests? _passed;

    /// <summary>The last push got an unusual success, so queries may reach the other site too.</summary>
    public bool IsSuspect => url is not null && url.History.IsSuspect(url.Key, lane);

    /// <summary>Sees the answer to every request with entries, and marks an unusual success.</summary>
    public PushAnswer Review(in PushAnswer answer, TimeSpan now)
    {
        if (url is null) return answer;
        var passed = _passed;
        _rejections = 0;
        // Prometheus rejects the resent push as out of order. Its success comes during the search that follows.
        if (answer.Status is not (400 or 409)) _passed = null;
        if (!url.History.Note(url.Key, lane, answer.Shape)) return answer;

        var isProven = passed is not null && passed.Shape == answer.Shape && now - passed.At < PassedFor;
        if (isProven) url.History.Accept(lane);
        return answer with { IsUnusual = !isProven };
    }

    /// <param name="unusual">The answer to the push.</param>
    /// <param name="test">The answer to the undecodable bytes.</param>
    public ReceiverTest NoteTest(in PushAnswer unusual, in PushAnswer test, TimeSpan now)
    {
        if (test.Status is not (400 or 415 or 422))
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

    private sealed record PassedTests(SuccessShape? Shape, TimeSpan At);
}

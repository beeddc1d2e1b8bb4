using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Mimir;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Prometheus;

/// <summary>Classifies the responses of a remote write endpoint. It has no state.</summary>
/// <seealso href="docs/reference/answers.md"/>
internal static class RemoteWriteAnswers
{
    // Mimir's status for samples that it accepts from the other replica of an HA pair instead.
    private const int Deduplicated = 202;

    /// <summary>Marks a 2xx response that reports fewer written samples than were sent, so that it does not count as a
    /// success.</summary>
    public static PushAnswer Check(in PushAnswer answer, int samples) =>
        answer is { Status: >= 200 and < 300 and not Deduplicated, Written: { } written } && written < samples
            ? answer with { Detail = $"the endpoint wrote {written} of {samples} samples" }
            : answer with { Written = null };

    /// <param name="answer">A response that <see cref="Check"/> has returned.</param>
    /// <param name="retryOnRateLimit">Whether a push is retried after status 429.</param>
    public static Decision Decide(in PushAnswer answer, bool retryOnRateLimit)
    {
        var mimir = MimirErrors.Decide(answer, new(Verdict.Tainted, DropReason.IngesterError), retryOnRateLimit);
        return mimir ?? AnswerTable.DecideCommon(answer) ?? answer.Status switch
        {
            >= 200 and < 300 when answer.IsWebPage => new Decision(Verdict.Misconfigured),
            >= 200 and < 300 when answer.Written is { } written =>
                new Decision(Verdict.Refused, written > 0 ? DropReason.PartlyStored : DropReason.IngesterError),
            >= 200 and < 300 => new Decision(Verdict.Accepted),
            408 or 425 => new Decision(Verdict.Failed),
            409 when SampleRefusal.IsOnlyExemplars(answer.Detail) => new Decision(Verdict.Accepted),
            413 => new Decision(Verdict.TooLarge, DropReason.IngesterError),
            429 when !retryOnRateLimit => new Decision(Verdict.Refused, DropReason.RateLimited),
            429 => new Decision(Verdict.Throttled, DropReason.RateLimited),
            // A wrong address or credentials, a proxy, or an endpoint without this protocol. The data is not the cause.
            401 or 403 or 404 or 405 or 407 or 415 or (>= 300 and < 400) => new Decision(Verdict.Misconfigured),
            >= 400 and < 500 => new Decision(Verdict.Tainted, DropReason.IngesterError),
            _ => new Decision(Verdict.Failed),
        };
    }
}

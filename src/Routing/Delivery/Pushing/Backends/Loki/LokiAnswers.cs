using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>Classifies the responses of Loki's push API. It has no state.</summary>
/// <seealso href="docs/reference/answers.md"/>
internal static class LokiAnswers
{
    /// <param name="retryOnRateLimit">Whether a push is retried after status 429.</param>
    public static Decision Decide(in PushAnswer answer, bool retryOnRateLimit)
    {
        return AnswerTable.DecideCommon(answer) ?? answer.Status switch
        {
            AnswerTable.IngestionBlocked => new Decision(Verdict.Blocked, DropReason.IngestionBlocked),
            >= 200 and < 300 when answer.IsWebPage => new Decision(Verdict.Misconfigured),
            >= 200 and < 300 => new Decision(Verdict.Accepted),
            400 or 422 => new Decision(Verdict.Invalid, DropReason.IngesterError),
            408 or 425 => new Decision(Verdict.Failed),
            413 => new Decision(Verdict.TooLarge, DropReason.IngesterError),
            429 when AnswerText.IsStreamLimit(answer.Detail) =>
                new Decision(Verdict.StreamLimit, DropReason.StreamLimitReached),
            429 => new Decision(retryOnRateLimit ? Verdict.Throttled : Verdict.Refused, DropReason.RateLimited),
            // 401, 403, 404, 405, redirects and proxy errors are not caused by the data.
            >= 300 and < 500 => new Decision(Verdict.Misconfigured),
            _ => new Decision(Verdict.Failed),
        };
    }
}

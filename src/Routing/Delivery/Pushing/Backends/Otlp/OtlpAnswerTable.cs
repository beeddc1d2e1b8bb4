using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Mimir;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Otlp;

/// <summary>Classifies the responses of an OTLP receiver. gRPC codes arrive as their equivalent HTTP status. It has no
/// state.</summary>
/// <remarks>A request that is rejected for its content is not resent in parts, because some receivers, such as Loki,
/// store the rest of it.</remarks>
/// <seealso href="docs/reference/answers.md"/>
internal static class OtlpAnswerTable
{
    /// <summary>The status that stands for OTLP's partial success, which reports rejected records without naming
    /// them.</summary>
    public const int PartialSuccess = 207;

    /// <summary>Everything is stored, and the answer has a text for the operator.</summary>
    public static readonly Decision AcceptedWithWarning = new(Verdict.Accepted, "warning");

    public static Decision Decide(in PushAnswer answer)
    {
        if (answer.IsWarning)
        {
            // Some versions of Mimir report rejected samples as a warning, without a count of them.
            var isStored = MimirErrors.GetEffect(answer.Detail) is MimirEffect.Unknown or MimirEffect.InvalidMetadata;
            return isStored ? AcceptedWithWarning : new Decision(Verdict.Refused, DropReason.PartlyStored);
        }

        var mimir = MimirErrors.Decide(answer, new(Verdict.Refused, DropReason.PartlyStored), retryOnRateLimit: true);
        return mimir ?? AnswerTable.DecideCommon(answer) ?? answer.Status switch
        {
            PartialSuccess => new Decision(Verdict.Refused, DropReason.PartlyStored),
            AnswerTable.IngestionBlocked => new Decision(Verdict.Refused, DropReason.IngestionBlocked),
            >= 200 and < 300 when answer.IsWebPage => new Decision(Verdict.Misconfigured),
            >= 200 and < 300 => new Decision(Verdict.Accepted),
            408 or 425 or 502 or 503 or 504 => new Decision(Verdict.Failed),
            413 => new Decision(Verdict.TooLarge, DropReason.IngesterError),
            429 when AnswerText.IsStreamLimit(answer.Detail) =>
                new Decision(Verdict.Refused, DropReason.StreamLimitReached),
            429 or AnswerTable.ServiceOverloaded => new Decision(Verdict.Throttled, DropReason.RateLimited),
            // A wrong address or credentials, a proxy, or an endpoint without this protocol. The data is not the cause.
            401 or 403 or 404 or 405 or 407 or 415 or (>= 300 and < 400) => new Decision(Verdict.Misconfigured),
            _ => new Decision(Verdict.Refused, DropReason.IngesterError),
        };
    }
}

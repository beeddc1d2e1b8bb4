using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Answers;

/// <summary>The meaning of an endpoint's response to a push, which decides the next step.</summary>
internal enum Verdict : byte
{
    /// <summary>All entries were stored.</summary>
    Accepted,

    /// <summary>Some entries are invalid; the valid ones were stored.</summary>
    Invalid,

    /// <summary>Some streams are blocked; the others were stored.</summary>
    Blocked,

    /// <summary>The tenant has reached its stream limit. Entries of existing streams were stored.</summary>
    StreamLimit,

    /// <summary>The whole push was rejected permanently.</summary>
    Refused,

    /// <summary>The push was rejected because of some entry in it. The other entries may be valid.</summary>
    Tainted,

    /// <summary>The request is too large, and has to be split and sent again.</summary>
    TooLarge,

    /// <summary>The endpoint asks to wait. This does not count as a failure.</summary>
    Throttled,

    /// <summary>The address or the credentials are wrong. The data is kept and retried slowly, and an error is
    /// reported.</summary>
    Misconfigured,

    /// <summary>The push was not stored, or its outcome is unknown. It is retried.</summary>
    Failed,

    /// <summary>The push has repeatedly failed in the same way, so one of its entries may be the cause.</summary>
    Stuck,
}

/// <param name="Reason">The <see cref="DropReason"/> for entries that are not delivered.</param>
internal readonly record struct Decision(Verdict Verdict, string Reason = "");

/// <summary>Classifies the responses that mean the same for every backend. It has no state.</summary>
internal static class AnswerTable
{
    public const int IngestionBlocked = 260;
    public const int TooManyRequests = 429;

    /// <summary>Mimir can be configured to return this status instead of 429 for its rate limits.</summary>
    public const int ServiceOverloaded = 529;

    /// <returns>Null if the backend has to decide.</returns>
    public static Decision? DecideCommon(in PushAnswer answer)
    {
        if (answer.Outcome != PushOutcome.Answered) return new Decision(Verdict.Failed);
        // Split the request if the text names a size limit. Whatever the status, a plain retry would never succeed.
        if (answer.Status is 400 or >= 500 && AnswerText.IsTooLarge(answer.Detail))
            return new Decision(Verdict.TooLarge, DropReason.IngesterError);
        if (IsMissingTenantError(answer)) return new Decision(Verdict.Misconfigured);
        if (IsBadName(answer)) return new Decision(Verdict.Tainted, DropReason.IngesterError);
        if (answer.Status >= 500 && AnswerText.IsOutage(answer.Detail)) return new Decision(Verdict.Failed);
        if (answer.Status == 400 && AnswerText.IsWrongPath(answer.Detail)) return new Decision(Verdict.Misconfigured);
        if (answer.Status >= 400 && AnswerText.IsInvalidTenant(answer.Detail)) return TenantIds.Invalid;
        return null;
    }

    public static bool IsRetried(Verdict verdict) =>
        verdict is Verdict.Throttled or Verdict.Misconfigured or Verdict.Failed;

    /// <summary>The request got no answer, or a gateway's answer that the server is unavailable.</summary>
    public static bool IsDown(in PushAnswer answer) =>
        answer.Status is 0 or 502 or 503 or 504 && !IsMissingTenantError(answer);

    /// <summary>Whether a 5xx means that the tenant header is missing. Tempo reports that with a 503 or a gRPC error,
    /// where Loki and Mimir send a 401.</summary>
    public static bool IsMissingTenantError(in PushAnswer answer) =>
        answer.Status >= 500 && AnswerText.IsMissingTenant(answer.Detail);

    /// <summary>Whether some of a push that is to be sent again may have been stored already.</summary>
    public static bool MayBeStored(in PushAnswer answer) => answer.Outcome switch
    {
        PushOutcome.NotSent => false,
        PushOutcome.Unknown => true,
        _ when answer.IsUnusual || answer.IsUntested => true,
        _ when answer.Status == TooManyRequests => AnswerText.IsStreamRate(answer.Detail),
        _ => answer.Status is 408 or >= 500 && !IsBadName(answer) && !IsMissingTenantError(answer),
    };

    /// <summary>Whether a single line, stream or series may cause a failure. 502, 503 and 504 are about the network
    /// or the load.</summary>
    public static bool MayBeCausedByData(in PushAnswer answer) =>
        answer is { Outcome: PushOutcome.Answered, Status: 500 } && !AnswerText.IsOutage(answer.Detail)
        && !IsMissingTenantError(answer);

    private static bool IsBadName(in PushAnswer answer) => answer.Status >= 500 && AnswerText.IsBadName(answer.Detail);
}

using Weir.Protocol.Fragments;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>What happens next with a dead letter.</summary>
internal enum LetterStep : byte
{
    AwaitOperator,

    /// <summary>Send it at <see cref="NextStep.NotBefore"/>.</summary>
    Send,

    /// <summary>Try one stream at intervals, and send the others after a success.</summary>
    Probe,

    /// <summary>Send it after the endpoint's next successful push.</summary>
    AwaitSuccess,

    /// <summary>Send it when <c>max_tenants</c> has a place for its tenant.</summary>
    AwaitPlace,

    /// <summary>Ask Loki which of the lines it has.</summary>
    LookUp,

    /// <summary>Send the copy if its endpoint gets another URL that is a receiver.</summary>
    AwaitReceiver,
}

/// <param name="Cause">Null if the letter waits for an operator.</param>
internal readonly record struct NextStep(LetterStep Step, RetryCause? Cause, DateTimeOffset NotBefore);

/// <summary>Gives each dead letter its next step. Pure.</summary>
/// <seealso href="docs/reference/dead-letters.md"/>
internal static class LetterRules
{
    /// <summary>The shortest time between a rejection and the next attempt or lookup.</summary>
    public static readonly TimeSpan WaitMin = TimeSpan.FromSeconds(30);

    public static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(5);

    public static readonly TimeSpan CopyKeptFor = TimeSpan.FromDays(1);

    private static readonly TimeSpan ProbedOftenFor = TimeSpan.FromMinutes(10);

    /// <summary>How far ahead Loki accepts a timestamp by default: its <c>creation_grace_period</c>.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan AheadMax = TimeSpan.FromDays(1);

    private static readonly NextStep Operator = new(LetterStep.AwaitOperator, Cause: null, NotBefore: default);

    public static NextStep Decide(LetterHeader header) => header.BodyBytes == 0 ? Operator : Decide(header.Letter);

    /// <param name="letter">Its body is not read.</param>
    public static NextStep Decide(DeadLetter letter)
    {
        var isLines = FragmentKinds.Of(letter.Lane.Destination) == FragmentKind.LokiPush;
        var kind = Rejections.Classify(letter.Lane.Tenant, letter.Reason, letter.Detail);
        return (letter.State, letter.Reason) switch
        {
            (LetterState.Shelved, _) => Operator,
            (LetterState.Copy, _) => new(LetterStep.AwaitReceiver, RetryCause.OtherUrl, letter.At),
            (_, DropReason.RetriesExhausted) => new(LetterStep.AwaitSuccess, RetryCause.RetriesExhausted, letter.At),
            _ when !isLines => Operator,
            (_, DropReason.TooManyTenants) when letter.Lane.Tenant != TenantChoice.Overflow =>
                new(LetterStep.AwaitPlace, RetryCause.TooManyTenants, letter.At),
            _ when MayBeStored(letter) => new(LetterStep.LookUp, RetryCause.Unconfirmed, letter.At + WaitMin),
            (_, DropReason.StreamLimitReached) => new(LetterStep.Probe, RetryCause.StreamLimit, letter.At),
            (_, DropReason.IngestionBlocked) => new(LetterStep.Probe, RetryCause.Blocked, letter.At),
            (_, DropReason.IngesterError) when kind == RejectionFaults.TooNew => DecideTooNew(letter),

            // A push moves late lines to a time shard and splits long ones, so only untried letters gain by a retry.
            (LetterState.Untried, _) when kind == RejectionFaults.TooFarBehind =>
                new(LetterStep.Send, RetryCause.TooFarBehind, letter.At),
            (LetterState.Untried, _) => new(LetterStep.Send, RetryCause.Untried, letter.At),
            _ => Operator,
        };
    }

    /// <summary>Whether Loki may have some of a letter's lines, which a query can show.</summary>
    public static bool MayBeStored(DeadLetter letter) =>
        letter.Reason is DropReason.Unconfirmed or DropReason.PartlyStored
        && FragmentKinds.Of(letter.Lane.Destination) == FragmentKind.LokiPush;

    /// <summary>The time between two probes.</summary>
    /// <param name="failingFor">How long the endpoint has been rejecting the letters.</param>
    public static TimeSpan GetProbeInterval(TimeSpan failingFor) => failingFor < ProbedOftenFor ? WaitMin : WaitMax;

    /// <summary>Returns the letter for lines of an unconfirmed letter that Loki certainly lacks. It has the reason that
    /// the response would have given them.</summary>
    public static DeadLetter AsAbsent(DeadLetter letter)
    {
        var reason = letter.StatusCode == 260 ? DropReason.IngestionBlocked
            : Rejections.Classify(letter.Detail) == RejectionFaults.StreamLimit ? DropReason.StreamLimitReached
            : DropReason.IngesterError;
        return letter with { Reason = reason, State = LetterState.Untried };
    }

    private static NextStep DecideTooNew(DeadLetter letter)
    {
        var first = GetDueTime(letter.Facts.TimestampMin, letter.At);
        var last = GetDueTime(letter.Facts.TimestampMax, letter.At);
        var isHopeless = first - letter.At > AheadMax
            || letter.At - UnixNanoseconds.ToTime(letter.Facts.TimestampMax) > AheadMax;
        if (isHopeless) return Operator;

        // The first lines wait only a little for the last ones, which then become a new letter.
        return new(LetterStep.Send, RetryCause.TooNew, last < first + WaitMax ? last : first + WaitMax);
    }

    private static DateTimeOffset GetDueTime(long timestamp, DateTimeOffset rejectedAt)
    {
        // The second allows for a small difference between the clocks.
        var ahead = UnixNanoseconds.ToTime(timestamp) - rejectedAt;
        if (ahead > Grace) return rejectedAt + (ahead - Grace) + TimeSpan.FromSeconds(1);

        // Loki's grace period is shorter, or this node's own clock is ahead. The waits grow in the second case.
        var wait = ahead > TimeSpan.Zero ? ahead : -ahead;
        return rejectedAt + TimeSpan.FromTicks(Math.Clamp(wait.Ticks, WaitMin.Ticks, WaitMax.Ticks));
    }
}

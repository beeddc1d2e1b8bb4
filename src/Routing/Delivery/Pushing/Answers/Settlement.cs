using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Answers;

/// <summary>The endpoint's decision about a push.</summary>
internal readonly record struct Settlement(Decision Decision, int Status, string Detail)
{
    public Verdict Verdict => Decision.Verdict;

    /// <summary>The indexes of the entries that the decision is about, as in <see cref="PushBody.Places"/>. A lookup
    /// has found the other entries stored. Null if the decision is about the whole push.</summary>
    public int[]? Rest { get; init; }

    /// <summary>The answer's <see cref="PushAnswer.LongDetail"/>.</summary>
    public string? LongDetail { get; init; }

    /// <summary>An earlier attempt may have been stored.</summary>
    public bool IsInDoubt { get; init; }

    /// <summary>The push was in doubt at some time, whatever a lookup has found since.</summary>
    public bool WasInDoubt { get; init; }

    /// <summary>No attempt of the whole push can have stored the entries.</summary>
    public bool IsAbsent { get; init; }

    /// <summary>The number of attempts that failed.</summary>
    public int Failures { get; init; }

    /// <summary>Returns a copy for entries of which it cannot be determined whether the endpoint has them.</summary>
    public Settlement AsUnconfirmed() => Because(DropReason.Unconfirmed);

    public Rejection ToRejection() => new(Decision.Reason, Status, Detail)
    {
        IsInDoubt = Decision.Reason == DropReason.RetriesExhausted && !IsAbsent,
    };

    public PushAnswer ToAnswer() => new(PushOutcome.Answered, Status, default, Detail);

    public Settlement Because(string reason) => this with { Decision = Decision with { Reason = reason } };
}

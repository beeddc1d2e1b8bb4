namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>When to stop retrying a request that the endpoint has neither accepted nor rejected.</summary>
internal enum RetryMode : byte
{
    /// <summary>Stop as <see cref="Verdict.Stuck"/> after the same 500 for a minute, if the backend uses
    /// <see cref="ServerErrorRule.Search"/>. Stop as <see cref="Verdict.TooLarge"/> before an attempt that would time
    /// out.</summary>
    UntilStuck,

    /// <summary>Stop as <see cref="Verdict.Stuck"/> at the first 500 that an entry may have caused. This does not apply
    /// to a set-aside lane, or to a backend with <see cref="ServerErrorRule.Retry"/>.</summary>
    Probe,

    /// <summary>Stop after the backoff that follows the first failure, with the verdict of that failure.</summary>
    Once,

    /// <summary>Keep retrying after any 500. As in every mode, the attempts still end at the endpoint's
    /// <c>max_backoff_retries</c>, or if the request is too large for its rate limit.</summary>
    Endless,
}

internal sealed record RetryPolicy(RetryMode Mode)
{
    public static readonly RetryPolicy Usual = new(RetryMode.UntilStuck);
    public static readonly RetryPolicy Probe = new(RetryMode.Probe);
    public static readonly RetryPolicy Once = new(RetryMode.Once);
    public static readonly RetryPolicy Endless = new(RetryMode.Endless);

    /// <summary>The failures of earlier attempts with the same entries. The backoff and the retry limit continue from
    /// this count.</summary>
    public int Failures { get; init; }

    /// <summary>Whether these attempts continue those of a request that was composed again. The backoff and the lookup
    /// have just taken place, so the first attempt does not wait.</summary>
    public bool IsResumed { get; init; }
}

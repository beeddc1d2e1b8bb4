namespace Weir.Routing.Delivery.Writers.Pushes;

/// <summary>When to stop retrying a request that the endpoint has neither accepted nor rejected.</summary>
internal enum RetryMode : byte
{
    /// <summary>Stop as <see cref="Verdict.Stuck"/> after the same 500 for a minute, or as
    /// <see cref="Verdict.TooLarge"/> before an attempt that would time out.</summary>
    UntilStuck,

    /// <summary>Stop as <see cref="Verdict.Stuck"/> at the first 500.</summary>
    Probe,

    /// <summary>Stop after the backoff that follows the first failure, with the verdict of that failure.</summary>
    Once,

    /// <summary>Never stop retrying.</summary>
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

    /// <summary>Whether the entries have just waited and were looked up, as part of another request.</summary>
    public bool IsResumed { get; init; }
}

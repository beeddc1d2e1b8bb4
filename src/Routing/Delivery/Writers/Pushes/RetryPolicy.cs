namespace Weir.Routing.Delivery.Writers.Pushes;

/// <summary>When the attempts of a request end although the endpoint has not decided.</summary>
internal enum RetryMode : byte
{
    /// <summary>After the same 500 for a minute, as <see cref="Verdict.Stuck"/>. Also before an attempt that would
    /// time out, as <see cref="Verdict.TooLarge"/>.</summary>
    UntilStuck,

    /// <summary>At the first 500, as <see cref="Verdict.Stuck"/>.</summary>
    Probe,

    /// <summary>After the wait that follows the first failure, with the verdict of that failure.</summary>
    Once,

    /// <summary>Never.</summary>
    Endless,
}

internal sealed record RetryPolicy(RetryMode Mode)
{
    public static readonly RetryPolicy Usual = new(RetryMode.UntilStuck);
    public static readonly RetryPolicy Probe = new(RetryMode.Probe);
    public static readonly RetryPolicy Once = new(RetryMode.Once);
    public static readonly RetryPolicy Endless = new(RetryMode.Endless);

    /// <summary>Of earlier attempts with the same entries. The backoff and the retry limit continue from there.
    /// </summary>
    public int Failures { get; init; }

    /// <summary>The entries have just waited and were looked up, as part of another request.</summary>
    public bool IsResumed { get; init; }
}

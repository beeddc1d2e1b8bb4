namespace Weir.Routing.Pipeline.Sampling;

/// <summary>The facts that policies need about a trace, collected from its spans. The spans themselves are not
/// kept.</summary>
internal sealed class TraceSummary(UInt128 id)
{
    public UInt128 Id => id;

    /// <summary>The earliest start of a span, in nanoseconds since the Unix epoch.</summary>
    public long Start { get; set; } = long.MaxValue;

    /// <summary>The latest end of a span, in nanoseconds since the Unix epoch.</summary>
    public long End { get; set; }

    public int Spans { get; set; }

    public long Bytes { get; set; }

    /// <summary>A bit for each condition of the plan that a span has met.</summary>
    public ulong Met { get; set; }
}

/// <summary>The decision of one policy about a trace.</summary>
internal enum TraceVote : byte
{
    No,
    Yes,

    /// <summary>A policy with <c>invert_match</c> has found its attribute, and rejects the trace. Other policies cannot
    /// overrule this, unless <c>sample_on_first_match</c> is set and an earlier policy has sampled the trace.</summary>
    InvertedNo,

    /// <summary>An inverted policy accepts the trace. This counts only if no other policy votes no.</summary>
    InvertedYes,
    Drop,
}

internal delegate TraceVote TracePolicy(TraceSummary trace);

/// <summary>A token bucket that refills at a rate per second, up to a burst size.</summary>
internal sealed class RateBudget(long perSecond, long burst, TimeProvider time)
{
    private const int BurstSeconds = 2; // the default burst size, in seconds of the rate

    private readonly double _most = burst > 0 ? burst : BurstSeconds * perSecond;
    private double _left = burst > 0 ? burst : BurstSeconds * perSecond;
    private long _at = time.GetTimestamp();

    /// <returns>False if fewer tokens are left. Nothing is taken then.</returns>
    public bool TryTake(long amount)
    {
        _left = Math.Min(_most, _left + time.GetElapsedTime(_at).TotalSeconds * perSecond);
        _at = time.GetTimestamp();
        if (amount > _left) return false;
        _left -= amount;
        return true;
    }
}

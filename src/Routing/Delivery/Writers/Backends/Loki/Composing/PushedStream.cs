namespace Weir.Routing.Delivery.Writers.Backends.Loki.Composing;

/// <summary>One stream of a push: its share of the push, and its risks according to the
/// <see cref="EndpointKnowledge"/>. Timestamps are nanoseconds since the epoch.</summary>
internal sealed class PushedStream(int hash)
{
    public int Hash => hash;

    public int Bytes { get; set; }

    /// <summary>Counted only where timestamps are read.</summary>
    public int Lines { get; private set; }

    public int Elements { get; set; }

    /// <summary>Timestamps are read only from fragments that can contain late or future entries.</summary>
    public long Oldest { get; private set; } = long.MaxValue;

    /// <inheritdoc cref="Oldest"/>
    public long Newest { get; private set; } = long.MinValue;

    /// <summary>How far an entry is behind an earlier entry of the push at most, in nanoseconds.</summary>
    public double Disorder { get; private set; }

    /// <summary>Loki may have to create it, and refuses that at the tenant's stream limit.</summary>
    public bool IsNew { get; set; }

    /// <summary>It may exceed Loki's rate limit for one stream.</summary>
    public bool IsFast { get; set; }

    /// <summary>Loki may reject older entries as too far behind.</summary>
    public long LateBefore { get; set; }

    public bool IsLate => Oldest < LateBefore;

    /// <summary>Loki has rejected entries of it lately, so it is proven whatever that costs.</summary>
    public bool WasRejected { get; set; }

    /// <summary>Includes the next entries of the push.</summary>
    public void AddTimes(long oldest, long newest, int lines)
    {
        Lines += lines;
        if (oldest < Newest) Disorder = Math.Max(Disorder, (double)Newest - oldest);
        Oldest = Math.Min(Oldest, oldest);
        Newest = Math.Max(Newest, newest);
    }
}

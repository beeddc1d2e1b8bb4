namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;

/// <summary>One stream of a push: its share of the push, and its risks according to the
/// <see cref="EndpointKnowledge"/>. Timestamps are nanoseconds since the epoch.</summary>
internal sealed class PushedStream(int hash)
{
    public int Hash => hash;

    public int Bytes { get; set; }

    /// <summary>The number of lines. They are counted only if their timestamps are read.</summary>
    public int Lines { get; private set; }

    public int Elements { get; set; }

    /// <summary>The oldest timestamp. Timestamps are read only from pushes that can contain late or future
    /// entries.</summary>
    public long Oldest { get; private set; } = long.MaxValue;

    /// <inheritdoc cref="Oldest"/>
    public long Newest { get; private set; } = long.MinValue;

    /// <summary>The most nanoseconds by which an entry's timestamp is behind that of an earlier entry of the
    /// push.</summary>
    public double Disorder { get; private set; }

    /// <summary>Whether Loki cannot parse the stream's labels.</summary>
    public bool IsUnparsable { get; set; }

    /// <summary>Whether Loki may have to create the stream, which it rejects at the tenant's stream limit.</summary>
    public bool IsNew { get; set; }

    /// <summary>Whether the stream may exceed Loki's per-stream rate limit.</summary>
    public bool IsFast { get; set; }

    /// <summary>The timestamp before which Loki may reject entries as too far behind.</summary>
    public long LateBefore { get; set; }

    public bool IsLate => Oldest < LateBefore;

    /// <summary>Whether Loki has recently rejected entries of the stream. Waits that keep Loki from sharding the stream
    /// are then not limited by the <see cref="ProofBudget"/>.</summary>
    public bool WasRejected { get; set; }

    /// <summary>Adds the time range and line count of the stream's next entries in the push.</summary>
    public void AddTimes(long oldest, long newest, int lines)
    {
        Lines += lines;
        if (oldest < Newest) Disorder = Math.Max(Disorder, (double)Newest - oldest);
        Oldest = Math.Min(Oldest, oldest);
        Newest = Math.Max(Newest, newest);
    }
}

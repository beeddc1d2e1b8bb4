using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

public enum LaneState : byte
{
    /// <summary>The lane has no backlog.</summary>
    Idle,

    /// <summary>The lane is pushing, or is about to.</summary>
    Sending,

    /// <summary>The lane is waiting for a rate limit, such as after a 429.</summary>
    Throttled,

    /// <summary>The endpoint failed or did not answer. The push is sent again.</summary>
    Retrying,

    /// <summary>The address or the credentials are wrong, and an operator has to correct them.</summary>
    Misconfigured,

    /// <summary>The lane's endpoint is not configured. Its fragments are kept until it is configured again.</summary>
    Orphaned,

    /// <summary>An operator has paused the lane.</summary>
    Paused,

    /// <summary>The lane is sending fragments that the writers stored away (parked) while the endpoint accepted
    /// nothing. New fragments wait behind them.</summary>
    Draining,
}

/// <summary>The state of a lane.</summary>
/// <param name="BacklogBytes">The compressed size of the backlog.</param>
/// <param name="OldestAge">The approximate age of the oldest fragment in the backlog; zero if there is no
/// backlog.</param>
/// <param name="BytesPerSecond">Compressed bytes acknowledged, averaged over about the last half minute.</param>
/// <param name="LastError">The text of an unresolved failure, or of the main recent rejection; empty if there is
/// neither.</param>
/// <param name="NextAttemptAt">The time of the next retry; null if the lane is not waiting for one.</param>
public sealed record LaneStatus(
    LaneKey Lane, LaneState State, long BacklogFragments, long BacklogBytes, TimeSpan OldestAge,
    int InFlightFragments, double BytesPerSecond, string LastError, DateTimeOffset? NextAttemptAt)
{
    /// <summary>The period for which a rejection counts as recent.</summary>
    public static readonly TimeSpan Lately = TimeSpan.FromMinutes(5);

    /// <summary>The entries that the endpoint has permanently rejected since this process opened the lane. They are
    /// dead letters.</summary>
    public long RefusedEntries { get; init; }

    /// <summary>The entries that the endpoint has permanently rejected within <see cref="Lately"/>.</summary>
    public long RefusedLately { get; init; }

    /// <summary>The main reason for the recent rejections; empty if there were none.</summary>
    public string LastRefusal { get; init; } = "";

    /// <summary>The remaining time for which Weir does not query the endpoint, after it denied a query; zero if queries
    /// are not paused.</summary>
    public TimeSpan LookupsOffFor { get; init; }

    /// <summary>Whether so much of the lane's data is stored away (parked) for a retry that agents keep new fragments
    /// in their own spools.</summary>
    public bool HoldsBack { get; init; }

    /// <summary>The source components that have stopped reading because this lane's backlog is full.</summary>
    public IReadOnlyList<string> BlockedSources { get; init; } = [];

    /// <summary>Entries that <c>drop_oldest</c> has dropped since the lane was last empty.</summary>
    public long DroppedEntries { get; init; }

    /// <summary>The stream or series for which this lane was created, because the endpoint keeps returning 500 for it;
    /// "" for an ordinary lane.</summary>
    public string SetAsideStream { get; init; } = "";

    /// <summary>The services that are delayed in this lane's side lanes, largest backlog first.</summary>
    internal IReadOnlyList<Storm> Storms { get; init; } = [];

    /// <summary>The delivery rate of a side lane at the start of its backlog. See <see cref="EarlyRate"/>.</summary>
    internal double? EarlyBytesPerSecond { get; init; }

    /// <summary>The fault behind <see cref="LastError"/>; null if there is none.</summary>
    internal Fault? Fault { get; init; }

    /// <summary>The number of entries in the backlog; null unless the backlog is in this node's spool.</summary>
    internal long? BacklogEntries { get; init; }

    /// <summary>The newest sample timestamp that the endpoint has accepted; null unless the lane pushes
    /// samples.</summary>
    internal SentProgress? NewestSent { get; init; }

    internal LagTrend Trend { get; init; }

    /// <summary>Returns a copy with the endpoint name in its display form, for API responses. Its key may no longer
    /// identify the lane.</summary>
    internal LaneStatus ForOutput() => this with { Lane = Lane with { Endpoint = Lane.ShownEndpoint } };

    /// <summary>Sets the fault and its text.</summary>
    internal LaneStatus With(Fault? fault)
    {
        if (fault is null) return this;
        if (fault.Subject.Length == 0) fault = fault with { Subject = LanePauses.IdOf(Lane) };
        return this with { Fault = fault, LastError = LaneErrors.GetText(fault) };
    }
}

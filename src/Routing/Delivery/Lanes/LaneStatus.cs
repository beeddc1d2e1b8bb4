using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

public enum LaneState : byte
{
    /// <summary>Nothing waits.</summary>
    Idle,

    /// <summary>Pushing, or about to.</summary>
    Sending,

    /// <summary>The endpoint asked to wait (429).</summary>
    Throttled,

    /// <summary>The endpoint failed or did not answer. The push is sent again.</summary>
    Retrying,

    /// <summary>The address or the credentials are wrong. Somebody has to correct them.</summary>
    Misconfigured,

    /// <summary>No configured endpoint has this name: its fragments wait for it to come back.</summary>
    Orphaned,

    /// <summary>An operator has paused it.</summary>
    Paused,

    /// <summary>Sending what was parked while the endpoint accepted nothing. New fragments wait behind it.</summary>
    Draining,
}

/// <summary>The state of a lane.</summary>
/// <param name="BacklogBytes">Compressed.</param>
/// <param name="OldestAge">How long the oldest waiting fragment has been stored, in whole seconds; zero when none
/// waits.</param>
/// <param name="BytesPerSecond">Compressed bytes acknowledged, averaged over about the last half minute.</param>
/// <param name="LastError">The last failure or refusal; "" when a push has succeeded since.</param>
/// <param name="NextAttemptAt">When it tries again; null while it is not waiting.</param>
public sealed record LaneStatus(
    LaneKey Lane, LaneState State, long BacklogFragments, long BacklogBytes, TimeSpan OldestAge,
    int InFlightFragments, double BytesPerSecond, string LastError, DateTimeOffset? NextAttemptAt)
{
    /// <summary>What counts as lately.</summary>
    public static readonly TimeSpan Lately = TimeSpan.FromMinutes(5);

    /// <summary>Entries that the endpoint refused for good since this process began with the lane; they are dead
    /// letters.</summary>
    public long RefusedEntries { get; init; }

    /// <summary>Of these, what it refused within <see cref="Lately"/>.</summary>
    public long RefusedLately { get; init; }

    /// <summary>Why it refused the last of them; "" when it refused none lately.</summary>
    public string LastRefusal { get; init; } = "";

    /// <summary>How long Weir will not ask the endpoint what it has stored, because the endpoint refuses queries; zero
    /// while it asks.</summary>
    public TimeSpan LookupsOffFor { get; init; }

    /// <summary>So much is parked that agents keep new fragments in their own spools.</summary>
    public bool HoldsBack { get; init; }

    /// <summary>Source components that have stopped reading because its backlog is full.</summary>
    public IReadOnlyList<string> BlockedSources { get; init; } = [];

    /// <summary>Entries that <c>drop_oldest</c> has dropped since the lane was last empty.</summary>
    public long DroppedEntries { get; init; }

    /// <summary>The stream or series of a set-aside lane; "" for an ordinary lane.</summary>
    public string SetAsideStream { get; init; } = "";

    /// <summary>The services that are delayed in its side lanes, the largest first.</summary>
    internal IReadOnlyList<Storm> Storms { get; init; } = [];

    /// <summary>Of a side lane: see <see cref="EarlyRate"/>.</summary>
    internal double? EarlyBytesPerSecond { get; init; }

    /// <summary>The fault behind <see cref="LastError"/>; null if there is none.</summary>
    internal Fault? Fault { get; init; }

    /// <summary>Null unless the backlog is in this node's spool.</summary>
    internal long? BacklogEntries { get; init; }

    /// <summary>Null unless the lane pushes samples.</summary>
    internal SentProgress? NewestSent { get; init; }

    internal LagTrend Trend { get; init; }

    /// <summary>A copy for responses. Its key may no longer identify the lane.</summary>
    internal LaneStatus ForOutput() => this with { Lane = Lane with { Endpoint = Lane.ShownEndpoint } };

    /// <summary>Sets the fault and its text.</summary>
    internal LaneStatus With(Fault? fault)
    {
        if (fault is null) return this;
        if (fault.Subject.Length == 0) fault = fault with { Subject = LanePauses.IdOf(Lane) };
        return this with { Fault = fault, LastError = LaneErrors.GetText(fault) };
    }
}

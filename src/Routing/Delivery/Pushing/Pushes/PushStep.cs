using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>The I/O that a <see cref="Push"/> or its <see cref="RequestAttempts"/> need next.</summary>
internal abstract record PushStep
{
    /// <summary>Send the first attempts of several parts at the same time.</summary>
    public sealed record SendAll(List<PushPart> Parts) : PushStep;

    /// <summary>Carry out the next step of one part's attempts.</summary>
    public sealed record Attempt(PushPart Part, RequestAttempts Attempts) : PushStep;

    /// <summary>Let the backend conclude a part.</summary>
    /// <param name="Settled">The response to the part. Null if the backend sends the part itself, because it expects a
    /// rejection.</param>
    public sealed record Search(PushPart Part, Settlement? Settled) : PushStep;

    /// <summary>Look up several parts in doubt together, which takes far fewer queries.</summary>
    public sealed record LookUpAll(List<PushPart> Parts, List<PushEntries?> Entries, PushBody Body) : PushStep;

    /// <summary>Make the progress durable.</summary>
    public sealed record Save(Dictionary<Fragment, FragmentProgress> Progress) : PushStep;

    /// <summary>Send empty requests while the endpoint is down.</summary>
    public sealed record AwaitEndpoint : PushStep;

    /// <summary>Wait while the lane is paused, or while its backlog is held because the endpoint has no entry for its
    /// tenant or the host may not send as that tenant.</summary>
    public sealed record AwaitRelease : PushStep;

    /// <param name="Repeats">The number of earlier attempts with this body.</param>
    public sealed record Send(PushBody Body, int Repeats) : PushStep;

    public sealed record LookUp(PushBody Body, bool HasFailed) : PushStep;

    /// <summary>Wait without showing a fault in the lane's status.</summary>
    public sealed record Pace(TimeSpan Duration) : PushStep;

    /// <summary>Wait, and show the cause as the lane's state.</summary>
    public sealed record Wait(TimeSpan Duration, PushAnswer Cause, LaneState State = LaneState.Retrying) : PushStep
    {
        /// <summary>The minimum wait, which applies even if an operator ends the wait early.</summary>
        public TimeSpan Least { get; init; }

        /// <summary>The request that is retried afterwards, for metrics.</summary>
        public PushBody? Retried { get; init; }

        /// <summary>Whether the request has failed only once, so that the retry is likely to succeed.</summary>
        public bool IsFirstFailure { get; init; }
    }

    /// <summary>After a 500, return the push to the queue if it belongs to a stream that a host has set aside because
    /// it keeps failing. The host then schedules the retries.</summary>
    /// <param name="Stuck">If set, also look for further streams to set aside.</param>
    public sealed record SetAside(PushBody Body, Settlement? Stuck) : PushStep;

    /// <summary>Count the endpoint's decision in the lane's state and metrics.</summary>
    public sealed record Report(PushBody Body, Settlement Settled, Lookup LastLookup) : PushStep;

    /// <summary>End before all entries are settled, and leave the progress with the queue.</summary>
    public sealed record Stop : PushStep;

    public sealed record Finish : PushStep;
}

using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>The result of a lookup. The <c>outcome</c> label of the metrics has the same names, except that
/// <see cref="Unreachable"/> counts as <c>failed</c>.</summary>
internal enum LookupOutcome : byte
{
    /// <summary>The endpoint has all entries.</summary>
    Found,

    /// <summary>The endpoint has none of the entries.</summary>
    Missing,

    /// <summary>The endpoint has some of the entries.</summary>
    Partly,

    /// <summary>The endpoint denies queries, such as with 401, 403 or 405.</summary>
    Refused,

    /// <summary>The query failed, or its response could not be read.</summary>
    Failed,

    /// <summary>The endpoint could not be reached.</summary>
    Unreachable,

    /// <summary>The push is too large to compare within the limits.</summary>
    SkippedOverLimit,
}

/// <param name="Rest">The entries that were not found, when only a part was.</param>
/// <param name="Detail">The failure, without secrets.</param>
internal readonly record struct Lookup(LookupOutcome Outcome, PushBody? Rest = null, string Detail = "")
{
    /// <inheritdoc cref="QueryAnswer.Failure"/>
    public FaultKind? Failure { get; init; }

    /// <summary>Converts a failed lookup into the reason why its push was not sent.</summary>
    public PushAnswer ToAnswer() =>
        PushAnswer.CreateUnsent(Failure ?? EndpointFaults.LookupFailed, $"{Detail}, when asked for the last push");

    /// <summary>Whether the response was 404, from a gateway that is starting or an endpoint that only accepts
    /// pushes.</summary>
    public bool IsNotFound { get; init; }

    /// <summary>Whether the server that receives the pushes is unreachable, so that a push would fail too.</summary>
    public bool IsServerDown { get; init; }
}

/// <summary>Asks a backend which entries it has stored.</summary>
internal interface ILookup
{
    /// <summary>The most uncompressed bytes that are looked up at once: four times the default
    /// <c>batch_size</c>.</summary>
    const int BytesMax = 4 * 1024 * 1024;

    bool IsOn { get; }

    /// <summary>The time after which a query shows the entries of a request that has just failed.</summary>
    TimeSpan SettleTime { get; }

    /// <param name="hasFailed">True if the previous lookup of these entries failed. This one is then not
    /// retried.</param>
    ValueTask<Lookup> FindAsync(PushBody body, bool hasFailed, CancellationToken cancel);

    /// <summary>Looks up a push that the endpoint has just answered. If the endpoint is down, waits until it is
    /// reachable.</summary>
    /// <returns>The <see cref="PushBody.Places"/> that were not found; null if the lookup failed or is
    /// disabled.</returns>
    ValueTask<int[]?> FindMissingAsync(PushBody body, CancellationToken cancel);

    /// <summary>Pauses the lookups, because the endpoint accepts pushes but has no route for queries.</summary>
    void TurnOff(in Lookup lookup);
}

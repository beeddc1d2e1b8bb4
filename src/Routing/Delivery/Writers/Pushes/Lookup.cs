using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Pushes;

/// <summary>The result of a lookup. Metrics use the same words.</summary>
internal enum LookupOutcome : byte
{
    /// <summary>The endpoint has all entries.</summary>
    Found,

    /// <summary>It has none of them.</summary>
    Missing,

    /// <summary>It has some of them.</summary>
    Partly,

    /// <summary>It refuses queries: 401, 403, 405, …</summary>
    Refused,

    /// <summary>Its answer could not be read.</summary>
    Failed,

    /// <summary>It could not be reached.</summary>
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

    /// <summary>A failed lookup, as the reason why its push was not sent.</summary>
    public PushAnswer ToAnswer() =>
        PushAnswer.CreateUnsent(Failure ?? EndpointFaults.LookupFailed, $"{Detail}, when asked for the last push");

    /// <summary>The answer was 404: from a gateway that is starting, or from an endpoint that only takes pushes.
    /// </summary>
    public bool IsNotFound { get; init; }

    /// <summary>The server that takes the pushes is unreachable, so a push would fail too.</summary>
    public bool IsServerDown { get; init; }
}

/// <summary>Asks a backend which entries it has stored.</summary>
internal interface ILookup
{
    /// <summary>Uncompressed bytes that are looked up at once: four times the default <c>batch_size</c>.</summary>
    const int BytesMax = 4 * 1024 * 1024;

    bool IsOn { get; }

    /// <summary>The time after which a query shows the entries of a request that has just failed.</summary>
    TimeSpan SettleTime { get; }

    /// <param name="hasFailed">The last lookup of these entries has failed, so this one is not repeated.</param>
    ValueTask<Lookup> FindAsync(PushBody body, bool hasFailed, CancellationToken cancel);

    /// <summary>Asks after the endpoint has answered a push, and waits while it is down.</summary>
    /// <returns>The <see cref="PushBody.Places"/> that were not found; null if the endpoint does not tell.</returns>
    ValueTask<int[]?> FindMissingAsync(PushBody body, CancellationToken cancel);

    /// <summary>The endpoint takes pushes, and has no route for queries.</summary>
    void TurnOff(in Lookup lookup);
}

using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Foundation.Ports;

/// <summary>How far a push got.</summary>
public enum PushOutcome : byte
{
    /// <summary>The endpoint responded. The status says whether it accepted the push.</summary>
    Answered,

    /// <summary>No byte of the body left this node. Sending it again cannot store it twice.</summary>
    NotSent,

    /// <summary>All or part of the body was sent, and no response arrived. The endpoint may have stored it.</summary>
    Unknown,
}

/// <param name="Status">HTTP status; 0 when there was no answer.</param>
/// <param name="RetryAfter">The delay that the endpoint asked for; zero if it asked for none.</param>
/// <param name="Detail">Text of the answer or of the failure, cut to <see cref="DetailMax"/>. Never a secret.</param>
public readonly record struct PushAnswer(PushOutcome Outcome, int Status, TimeSpan RetryAfter, string Detail)
{
    public const int DetailMax = 4096;

    /// <summary>The response header with which a Weir node states <see cref="CoversAllStreams"/>.</summary>
    internal const string AllStreamsHeader = "Weir-All-Streams";

    /// <summary>The response header in which a Weir node gives the fault code of a rejection.</summary>
    internal const string FaultHeader = "Weir-Fault";

    /// <summary>Whether the endpoint reports errors for all streams of a push. Loki reports only the last
    /// error.</summary>
    internal bool CoversAllStreams { get; init; }

    /// <summary>The most bytes that are read of a 400 response. Loki writes about 200 bytes for each second of entries
    /// that are too old.</summary>
    internal const int LongDetailMax = 4 * 1024 * 1024;

    /// <summary>The text of a 400 that does not fit into <see cref="Detail"/>; otherwise null.</summary>
    internal string? LongDetail { get; init; }

    /// <summary>Whether <see cref="Detail"/> is a warning: the message of an OTLP partial success that reports no
    /// rejected records.</summary>
    internal bool IsWarning { get; init; }

    /// <summary>The form of a 2xx response. Null if the protocol itself proves that a receiver has answered, as gRPC's
    /// status does.</summary>
    internal SuccessShape? Shape { get; init; }

    /// <summary>Whether this is a 2xx that may come from another site than the endpoint, as when an ingress has lost
    /// its route. Either its form differs from the URL's earlier successes, or the URL is suspected of accepting any
    /// request.</summary>
    internal bool IsUnusual { get; init; }

    /// <summary>Whether this 2xx counts as a success only after a test of the URL, for example because it is the URL's
    /// first success. The test sends an invalid request, which a real receiver rejects.</summary>
    internal bool IsUntested { get; init; }

    /// <summary>The number of samples that the endpoint reports as stored; null if it does not report one.</summary>
    public long? Written { get; init; }

    /// <summary>The cause of a failure, if the client knows more than the status says; otherwise null.</summary>
    internal FaultKind? Failure { get; init; }

    /// <summary>The host and port of the proxy at which the push failed; null for other failures.</summary>
    internal string? Proxy { get; init; }

    /// <summary>For a 5xx response: the IP address to which the endpoint's host name was last resolved for a
    /// connection, if it is known.</summary>
    internal string? Address { get; init; }

    /// <summary>The text about a redirect that follows the response in messages; null if there was none.</summary>
    internal string? Redirect { get; init; }

    /// <summary>With a 400: the subject and date of the client certificate, if there is one.</summary>
    internal string? ClientCertificate { get; init; }

    internal static PushAnswer CreateUnsent(FaultKind failure, string detail) =>
        new(PushOutcome.NotSent, 0, default, detail) { Failure = failure };

    /// <summary>Whether the response is an HTML page. No real endpoint answers a push with one, whatever the
    /// status.</summary>
    public bool IsWebPage
    {
        get
        {
            var text = Detail.AsSpan().TrimStart();
            return text.StartsWith("<!doctype html", StringComparison.OrdinalIgnoreCase)
                || text.StartsWith("<html", StringComparison.OrdinalIgnoreCase);
        }
    }
}

/// <summary>One HTTP endpoint with its credentials, TLS and headers.</summary>
public interface IPushClient : IDisposable
{
    /// <summary>Posts one body, given in pieces. Network failures are results, not exceptions.</summary>
    /// <param name="tenant">The value of the tenant header: <c>X-Scope-OrgID</c>, or the headers that
    /// <c>otelcol.auth.headers</c> forwards. With "", only the configured headers are sent.</param>
    /// <param name="mayLeave">Called right before the body is sent, because the process may have been suspended since
    /// the call. If it returns false, nothing is sent. If null, the body is always sent.</param>
    /// <exception cref="OperationCanceledException">Thrown only through <paramref name="cancel"/>. A timeout of the
    /// endpoint is returned as a result.</exception>
    ValueTask<PushAnswer> PushAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null);

    /// <summary>Posts a body again, and marks the request as a retry if the protocol supports that.</summary>
    /// <param name="attempts">The number of earlier attempts, at least 1.</param>
    /// <inheritdoc cref="PushAsync"/>
    ValueTask<PushAnswer> PushAgainAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, int attempts, CancellationToken cancel,
        Func<bool>? mayLeave = null) => PushAsync(body, tenant, cancel, mayLeave);
}

/// <summary>A client whose endpoint accepts requests uncompressed, or in another compression than the spool
/// uses.</summary>
public interface IPlainPushClient : IPushClient
{
    /// <summary>Posts a request that is not compressed.</summary>
    /// <inheritdoc cref="IPushClient.PushAsync"/>
    ValueTask<PushAnswer> PushPlainAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> request, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null);
}

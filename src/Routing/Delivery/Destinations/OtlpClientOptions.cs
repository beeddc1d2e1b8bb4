using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>The arguments that the OTLP clients for gRPC and HTTP have in common.</summary>
public abstract record OtlpClientOptions
{
    /// <summary>The <c>handler</c> of an <c>otelcol.auth</c> component.</summary>
    [Argument("auth")]
    public IAuthenticationHandler? Authentication { get; init; }

    /// <summary>Compression of requests.</summary>
    [Argument("compression")]
    public OtlpCompression Compression { get; init; }

    /// <summary>Headers that are sent with each request.</summary>
    [Argument("headers")]
    public IReadOnlyDictionary<string, string> Headers { get; init; } = new Dictionary<string, string>();

    /// <summary>Has no effect: buffers are sized automatically.</summary>
    [Argument("read_buffer_size")]
    public ByteSize ReadBufferSize { get; init; }

    /// <summary>Has no effect: buffers are sized automatically.</summary>
    [Argument("write_buffer_size")]
    public ByteSize WriteBufferSize { get; init; }

    [Block("tls")]
    public ClientTlsOptions? Tls { get; init; }

    /// <summary>The names of the headers that get a value forwarded from the received request.</summary>
    internal IReadOnlyList<string> PassedTo => Authentication?.Client?.PassedTo(Headers) ?? [];

    /// <summary>Selects the header or user name of a received request that is forwarded to the endpoint; null if
    /// nothing is forwarded.</summary>
    internal PassedValue? Passed =>
        PassedTo.Count == 0 ? null : Authentication!.Client!.Actions.First(one => one.Passed is not null).Passed;
}

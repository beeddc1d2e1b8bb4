using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>What the clients of OTLP over gRPC and over HTTP have in common.</summary>
public abstract record OtlpClientOptions
{
    /// <summary>The <c>handler</c> of an <c>otelcol.auth</c> component.</summary>
    [Argument("auth")]
    public IAuthenticationHandler? Authentication { get; init; }

    /// <summary>Compression of requests.</summary>
    [Argument("compression")]
    public OtlpCompression Compression { get; init; }

    /// <summary>Sent with each request.</summary>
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

    /// <summary>The headers that get the value which is passed on.</summary>
    internal IReadOnlyList<string> PassedTo => Authentication?.Client?.PassedTo(Headers) ?? [];

    /// <summary>What is passed on of a received request; null: nothing is.</summary>
    internal PassedValue? Passed =>
        PassedTo.Count == 0 ? null : Authentication!.Client!.Actions.First(one => one.Passed is not null).Passed;
}

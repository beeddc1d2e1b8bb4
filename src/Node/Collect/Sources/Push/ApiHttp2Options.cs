using Microsoft.AspNetCore.Server.Kestrel.Core;
using Weir.Node.OperatingSystem.Http;
using Weir.Routing.Configuration.Binding;

namespace Weir.Node.Collect.Sources.Push;

/// <summary><c>http2</c> serves HTTP/2 in addition to HTTP/1.1. Without TLS, clients must use prior knowledge:
/// <c>Upgrade</c> is not supported.</summary>
public sealed record ApiHttp2Options : IValidated
{
    // The limits that HTTP/2 sets for frame and window sizes.
    private const int FrameBytesMin = 16_384;
    private const int FrameBytesMax = 16_777_215;
    private const int WindowBytesMin = 65_535;

    /// <summary>Whether the listener accepts HTTP/2.</summary>
    [Argument("enabled")]
    public bool IsEnabled { get; init; }

    /// <summary>Maximum number of concurrent requests per connection. 0 means 100.</summary>
    [Argument("max_concurrent_streams")]
    public uint StreamsMax { get; init; } = 100;

    /// <summary>Size of the header compression table for requests, in bytes. 0 means 4,096.</summary>
    [Range(Max = "16777216"), Clamped]
    [Argument("max_decoder_header_table_size")]
    public uint DecoderTableBytes { get; init; } = 4096;

    /// <summary>Maximum frame size that clients may send. Values outside 16,384 to 16,777,215 mean 16,384.</summary>
    [Argument("max_read_frame_size")]
    public uint FrameBytes { get; init; }

    /// <summary>Flow control window per connection, in bytes. Values below 65,535 mean 1 MiB.</summary>
    [Argument("max_upload_buffer_per_connection")]
    public int ConnectionWindowBytes { get; init; }

    /// <summary>Flow control window per request, in bytes; at least 65,535. 0 means 768 KiB.</summary>
    [Argument("max_upload_buffer_per_stream")]
    public int StreamWindowBytes { get; init; }

    /// <summary>A client that sends nothing for this long is pinged; at least 1 s. 0 means never.</summary>
    [Wait]
    [Argument("read_idle_timeout")]
    public TimeSpan PingDelay { get; init; }

    /// <summary>A connection whose ping gets no response for this long is closed; at least 1 s. 0 means 15 s.</summary>
    [Wait]
    [Argument("ping_timeout")]
    public TimeSpan PingTimeout { get; init => field = value > TimeSpan.Zero ? value : field; } =
        TimeSpan.FromSeconds(15);

    /// <summary>Has no effect, and causes a warning: <c>server_idle_timeout</c> applies to HTTP/2 too.</summary>
    [Argument("idle_timeout")]
    public TimeSpan IdleTimeout { get; init; }

    /// <summary>Has no effect, and causes a warning: clients that read less than 240 bytes per second are
    /// disconnected.</summary>
    [Argument("write_byte_timeout")]
    public TimeSpan WriteTimeout { get; init; }

    /// <summary>Has no effect, and causes a warning: <c>conn_limit</c> and <c>max_concurrent_streams</c> limit the
    /// requests.</summary>
    [Argument("max_handlers")]
    public int HandlersMax { get; init; }

    /// <summary>Has no effect: responses have few headers.</summary>
    [Argument("max_encoder_header_table_size")]
    public uint EncoderTableBytes { get; init; } = 4096;

    /// <summary>Has no effect: the block <c>tls</c> sets the ciphers.</summary>
    [Argument("permit_prohibited_ciphers")]
    public bool PermitsProhibitedCiphers { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        const string Idle = "it has no effect";
        if (!IsEnabled) return;
        if (IdleTimeout > TimeSpan.Zero) problems.Warn("idle_timeout", Idle, "set server_idle_timeout in http");
        if (WriteTimeout > TimeSpan.Zero)
            problems.Warn("write_byte_timeout", Idle, "clients that read less than 240 bytes/s are disconnected");
        if (HandlersMax > 0) problems.Warn("max_handlers", Idle, "set max_concurrent_streams and conn_limit in http");
    }

    internal void SetLimits(Http2Limits limits)
    {
        if (StreamsMax > 0) limits.MaxStreamsPerConnection = (int)Math.Min(StreamsMax, int.MaxValue);
        if (DecoderTableBytes > 0) limits.HeaderTableSize = (int)DecoderTableBytes;
        if (FrameBytes is >= FrameBytesMin and <= FrameBytesMax) limits.MaxFrameSize = (int)FrameBytes;
        if (ConnectionWindowBytes >= WindowBytesMin) limits.InitialConnectionWindowSize = ConnectionWindowBytes;
        if (StreamWindowBytes > 0) limits.InitialStreamWindowSize = Math.Max(StreamWindowBytes, WindowBytesMin);
        if (PingDelay > TimeSpan.Zero) limits.KeepAlivePingDelay = PingTimes.Round(PingDelay);
        limits.KeepAlivePingTimeout = PingTimes.Round(PingTimeout);
    }
}

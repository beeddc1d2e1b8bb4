using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>The options that all push listeners share.</summary>
internal interface IPushListenerOptions
{
    /// <summary>Maximum size of a push after decompression.</summary>
    ByteSize MessageSizeMax { get; }

    /// <summary>How long requests in flight may take to finish at a stop. <see cref="ApiServer"/> caps it at 5
    /// s.</summary>
    TimeSpan GracefulShutdownTimeout { get; }

    ApiHttpOptions Http { get; }

    /// <summary>Whether senders must authenticate.</summary>
    bool AsksWho => Http.AsksWho;
}

/// <summary>The options that all HTTP listeners for lines share.</summary>
public abstract record LineListenerOptions
{
    /// <summary>How long to wait for requests in flight when the component stops, capped at 5 s.</summary>
    [Range(Min = "0s"), Clamped]
    [Argument("graceful_shutdown_timeout")]
    public TimeSpan GracefulShutdownTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Address and limits of the listener.</summary>
    [Block("http")]
    public ApiHttpOptions Http { get; init; } = new();

    /// <summary>Has no effect: clients push over HTTP.</summary>
    [Block("grpc")]
    public ApiGrpcOptions? Grpc { get; init; }
}

/// <summary><c>loki.source.api</c> receives lines over HTTP, as Loki does.</summary>
[Component("loki.source.api")]
public sealed record ApiSourceOptions : LineListenerOptions, IPushListenerOptions
{
    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>Labels for every line. They override labels in the push.</summary>
    [Argument("labels")]
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Relabeling rules for each stream, for example from <c>loki.relabel</c>. Raw lines do not go through
    /// them.</summary>
    [Argument("relabel_rules")]
    public RelabelRules RelabelRules { get; init; } = RelabelRules.Empty;

    /// <summary>Whether lines keep the timestamps in the push. Otherwise they get the time of their arrival.</summary>
    [Argument("use_incoming_timestamp")]
    public bool UseIncomingTimestamp { get; init; }

    /// <summary>Maximum uncompressed size of a push.</summary>
    [Range(Min = "1KiB", Max = "256MiB"), Clamped]
    [Argument("max_send_message_size")]
    public ByteSize MessageSizeMax { get; init; } = new(100 * 1024 * 1024);

    /// <summary>Maximum number of active tenants. Additional tenants get status 429. A tenant becomes inactive after
    /// ten minutes without a push, unless it still has a backlog.</summary>
    [Range(Min = "1", Max = "100000")]
    [Argument("max_tenants")]
    public int TenantsMax { get; init; } = 1000;
}

/// <summary><c>http</c> sets up the listener.</summary>
public sealed record ApiHttpOptions : IListenerOptions
{
    /// <summary>The timeout that is used for "no timeout", so that nothing waits forever.</summary>
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromDays(1);

    /// <summary>Address to listen on. Defaults to all addresses of the host.</summary>
    [Argument("listen_address")]
    public string Address { get; init; } = "";

    /// <summary>Port to listen on. 0 means any free port.</summary>
    [Range(Min = "0", Max = "65535")]
    [Argument("listen_port")]
    public int Port { get; init; } = 8080;

    /// <summary>Maximum number of concurrent connections. Additional connections are closed. 0 means 1,024.</summary>
    [Range(Min = "0"), Clamped]
    [Argument("conn_limit")]
    public int ConnectionsMax { get; init; }

    /// <summary>Timeout for reading the request headers, and separately the body. 0 means 24 hours.</summary>
    [Range(Min = "0s")]
    [Argument("server_read_timeout")]
    public TimeSpan ReadTimeout { get; init => field = Bound(value); } = TimeSpan.FromSeconds(30);

    /// <summary>Maximum time to wait for the spool before responding with status 503, capped at 8 s. 0 means 8
    /// s.</summary>
    [Argument("server_write_timeout")]
    public TimeSpan WriteTimeout { get; init => field = Bound(value); } = TimeSpan.FromSeconds(30);

    /// <summary>Connections without a request for this long are closed. 0 means 24 hours.</summary>
    [Range(Min = "0s")]
    [Argument("server_idle_timeout")]
    public TimeSpan IdleTimeout { get; init => field = Bound(value); } = TimeSpan.FromSeconds(120);

    /// <summary>Also serves all routes under this path, like Promtail's <c>http_path_prefix</c>.</summary>
    [Argument("path_prefix")]
    public string PathPrefix { get; init; } = "";

    /// <summary>Serves HTTPS.</summary>
    [Block("tls")]
    public HttpTlsOptions? Tls { get; init; }

    /// <summary>Serves HTTP/2 in addition to HTTP/1.1.</summary>
    [Block("http2")]
    public ApiHttp2Options? Http2 { get; init; }

    /// <summary>Requires authentication. Without this block, anyone who can reach the listener can push, unless another
    /// setting requires credentials, such as client certificates in <c>tls</c>.</summary>
    [Block("auth")]
    public ApiAuthOptions? Auth { get; init; }

    ListenerArguments IListenerOptions.Listener => new("listen_address", "listen_port");

    /// <summary>Whether senders must authenticate, with credentials or a client certificate.</summary>
    public bool AsksWho => Auth is not null || Tls?.ClientAuthType == HttpTlsOptions.VerifiedClients;

    private static TimeSpan Bound(TimeSpan timeout) =>
        timeout <= TimeSpan.Zero || timeout > TimeoutMax ? TimeoutMax : timeout;
}

/// <summary><c>auth</c> sets who may push. One of the credentials is enough.</summary>
public sealed record ApiAuthOptions : IValidated
{
    /// <summary>Token for the header <c>Authorization: Bearer</c>.</summary>
    [Argument("bearer_token")]
    public Secret BearerToken { get; init; } = new("");

    /// <summary>File with the token. It is read when the listener starts.</summary>
    [Argument("bearer_token_file")]
    public string BearerTokenFile { get; init; } = "";

    /// <summary>User and password.</summary>
    [Block("basic")]
    public HttpBasicOptions? Basic { get; init; }

    public void Validate(OptionProblems problems)
    {
        if (!BearerToken.IsEmpty && BearerTokenFile.Length > 0)
            problems.Add("bearer_token_file", "bearer_token and bearer_token_file are mutually exclusive");
        if (BearerToken.IsEmpty && BearerTokenFile.Length == 0 && Basic is null)
            problems.Add("bearer_token", "set bearer_token, bearer_token_file or a basic block");
        if (Basic is { Username.Length: 0 } or { Password.IsEmpty: true })
            problems.Add("basic", "a user name and a password are required");
    }
}

/// <summary><c>grpc</c> has no effect: clients push over HTTP, and no port is opened for it.</summary>
public sealed record ApiGrpcOptions
{
    /// <summary>Has no effect.</summary>
    [Argument("listen_address")]
    public string Address { get; init; } = "";

    /// <summary>Has no effect.</summary>
    [Argument("listen_port")]
    public int Port { get; init; }

    /// <summary>Has no effect.</summary>
    [Argument("conn_limit")]
    public int ConnectionsMax { get; init; }

    /// <summary>Has no effect.</summary>
    [Argument("max_connection_age")]
    public TimeSpan ConnectionAgeMax { get; init; }

    /// <summary>Has no effect.</summary>
    [Argument("max_connection_age_grace")]
    public TimeSpan ConnectionAgeGrace { get; init; }

    /// <summary>Has no effect.</summary>
    [Argument("max_connection_idle")]
    public TimeSpan ConnectionIdleMax { get; init; }

    /// <summary>Has no effect.</summary>
    [Argument("server_max_recv_msg_size")]
    public int ReceivedBytesMax { get; init; }

    /// <summary>Has no effect.</summary>
    [Argument("server_max_send_msg_size")]
    public int SentBytesMax { get; init; }

    /// <summary>Has no effect.</summary>
    [Argument("server_max_concurrent_streams")]
    public int StreamsMax { get; init; }

    /// <summary>Has no effect.</summary>
    [Block("tls")]
    public HttpTlsOptions? Tls { get; init; }
}

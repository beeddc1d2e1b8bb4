using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Grpc.Net.Client;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>A gRPC channel to one writer address. It connects on demand. If it is given a <see cref="Trust"/>, it
/// accepts only a writer of that cluster. The server's host name is not checked.</summary>
internal sealed class WriterChannel : IDisposable
{
    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ProbeWithin = TimeSpan.FromSeconds(5);

    // The idle time before a keep-alive ping. The writer pings more often, which also proves the connection alive.
    private static readonly TimeSpan PingAfter = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan PongWithin = TimeSpan.FromSeconds(20);

    /// <param name="trust">If null, any server is accepted, so the caller must not send secrets.</param>
    /// <param name="own">The node's client certificate. Null before the enrolment.</param>
    /// <param name="proxy">Null for a direct connection.</param>
    public WriterChannel(string address, Trust? trust, SslStreamCertificateContext? own, ConfiguredProxy? proxy = null)
        : this(shown => trust is null || trust.IsWriter(shown as X509Certificate2), address, own, proxy)
    {
    }

    private WriterChannel(
        Func<X509Certificate?, bool> accepts, string address, SslStreamCertificateContext? own, ConfiguredProxy? proxy)
    {
        Http = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = proxy is not null, Proxy = proxy,
            ConnectTimeout = ConnectWithin, EnableMultipleHttp2Connections = true,
            ConnectCallback = (context, cancel) =>
            {
                proxy?.AuthorizeTunnel(context.InitialRequestMessage);
                return Dialer.DialAsync(context, cancel);
            },
            KeepAlivePingDelay = PingAfter, KeepAlivePingTimeout = PongWithin,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            SslOptions = new SslClientAuthenticationOptions
            {
                ClientCertificateContext = own, CertificateChainPolicy = NodeCertificates.NoChain,
                AllowTlsResume = false, // a resumed session would keep the previous certificate
                RemoteCertificateValidationCallback = (_, shown, _, _) => accepts(shown),
            },
        })
        {
            BaseAddress = new Uri($"https://{address}"), Timeout = Timeout.InfiniteTimeSpan,
        };
        Grpc = GrpcChannel.ForAddress(Http.BaseAddress, new GrpcChannelOptions
        {
            HttpClient = Http, DisposeHttpClient = true,
            MaxReceiveMessageSize = 2 * OfferLimits.BytesMax, // a whole offer may come back as dead letters
        });
    }

    public HttpClient Http { get; }

    public GrpcChannel Grpc { get; }

    /// <summary>Finds the cluster of the writer at an address from the TLS handshake. Sends no request.</summary>
    /// <returns>The first of <paramref name="clusters"/> that trusts the server; null if the server is unreachable or
    /// not a writer of any of them.</returns>
    public static async Task<Trust?> IdentifyAsync(
        string address, Trust[] clusters, ConfiguredProxy? proxy, CancellationToken cancel)
    {
        Trust? found = null;
        using var channel = new WriterChannel(Inspect, address, own: null, proxy);
        using var request = new HttpRequestMessage { Version = System.Net.HttpVersion.Version20 };
        await ((Task)channel.Http.SendAsync(request, cancel)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        return found;

        bool Inspect(X509Certificate? shown)
        {
            found = Array.Find(clusters, trust => trust.IsWriter(shown as X509Certificate2));
            return false;
        }
    }

    /// <summary>Tests on a new connection whether a writer at this address admits the node.</summary>
    public static async Task<PathResult> ProbeAsync(
        string address, Trust trust, SslStreamCertificateContext own, ConfiguredProxy? proxy, CancellationToken cancel)
    {
        var result = new PathResult { Address = address };
        using var channel = new WriterChannel(Inspect, address, own, proxy);
        try
        {
            var refusal = await new Links.LinksClient(channel.Grpc).ProbeAsync(
                new Hello { Protocol = OfferLimits.Protocol },
                deadline: (TimeProvider.System.GetUtcNow() + ProbeWithin).UtcDateTime, cancellationToken: cancel);
            result.Cause = refusal.Text;
        }
        catch (RpcException failure)
        {
            cancel.ThrowIfCancellationRequested();
            result.Cause = IsTimeout(failure) ? "timeout" : Describe(failure);
        }

        result.State = result.Cause.Length == 0 && result.Writer.Length > 0 ? PathState.Working : PathState.Failing;
        return result;

        bool Inspect(X509Certificate? shown)
        {
            if (shown is not X509Certificate2 certificate || !trust.IsWriter(certificate)) return false;
            result.Writer = NodeCertificates.IdOf(certificate.PublicKey);
            return true;
        }
    }

    /// <returns>The HTTP status with which the proxy rejected the tunnel, or null. A 5xx status also gives null: it
    /// means that the proxy cannot reach the writer.</returns>
    public static int? FindProxyStatus(RpcException failure) => ListCauses(failure).OfType<HttpRequestException>()
        .Where(cause => cause.HttpRequestError == HttpRequestError.ProxyTunnelError)
        .Select(cause => (int?)cause.StatusCode).FirstOrDefault(status => status < 500);

    /// <summary>Whether a call has failed because the server belongs to another cluster.</summary>
    public static bool IsForeign(RpcException failure) =>
        failure.Status.DebugException?.GetBaseException() is AuthenticationException;

    /// <summary>Why a call has failed, in a few words.</summary>
    public static string Describe(RpcException failure)
    {
        if (IsForeign(failure)) return "the peer is not a writer of this cluster";
        if (FindProxyStatus(failure) is { } status) return $"the proxy refuses to connect, with status {status}";
        if (failure.StatusCode == StatusCode.DeadlineExceeded) return "timeout";
        if (IsTimeout(failure)) return $"no connection within {ConnectWithin.TotalSeconds:0} s";
        return failure.Status.DebugException?.GetBaseException().Message.TrimEnd('.') ?? failure.Status.Detail;
    }

    public void Dispose() => Grpc.Dispose();

    public static bool IsTimeout(RpcException failure) => ListCauses(failure).Any(cause => cause is TimeoutException);

    private static IEnumerable<Exception> ListCauses(RpcException failure)
    {
        for (var cause = failure.Status.DebugException; cause is not null; cause = cause.InnerException)
            yield return cause;
    }
}

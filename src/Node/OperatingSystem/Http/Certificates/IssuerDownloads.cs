using System.Net;

namespace Weir.Node.OperatingSystem.Http.Certificates;

/// <summary>Keeps the runtime from downloading the issuer URLs of certificates.</summary>
/// <remarks>Akka's listener and the RabbitMQ client accept no chain policy, and .NET has no process-wide switch. .NET
/// downloads issuers through <see cref="HttpClient.DefaultProxy"/>, so this class installs itself as that proxy. Every
/// HTTP client of Weir must therefore choose its own proxy, or none.</remarks>
internal sealed class IssuerDownloads : IWebProxy
{
    /// <summary>A proxy URL that makes downloads fail: the runtime rejects its scheme before it opens a
    /// connection.</summary>
    private static readonly Uri Blocked = new("blocked://issuer-downloads");

    private readonly IWebProxy _environment = EnvironmentProxy;

    /// <summary>The runtime's own default, which follows the environment variables.</summary>
    public static IWebProxy EnvironmentProxy =>
        HttpClient.DefaultProxy is IssuerDownloads installed ? installed._environment : HttpClient.DefaultProxy;

    public ICredentials? Credentials { get; set; }

    /// <summary>Blocks issuer downloads. Call this before the first handshake of the process.</summary>
    public static void Restrict() => HttpClient.DefaultProxy = new IssuerDownloads();

    public Uri? GetProxy(Uri destination) => Blocked;

    public bool IsBypassed(Uri host) => false;
}

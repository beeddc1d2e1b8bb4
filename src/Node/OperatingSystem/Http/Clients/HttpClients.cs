using System.Net;
using System.Reflection;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Creates HTTP clients from the options in a configuration.</summary>
public static class HttpClients
{
    /// <summary>Weir's user agent, such as <c>weir/1.2.3</c>.</summary>
    public static string UserAgent { get; } =
        "weir/" + typeof(HttpClients).Assembly.GetName().Version!.ToString(3);

    /// <summary>Creates a client without a timeout. Each caller applies its own.</summary>
    /// <exception cref="ComponentException">A certificate cannot be read.</exception>
    public static HttpClient Create(HttpClientOptions options, TimeProvider time) =>
        Create(options, time, pings: false);

    /// <inheritdoc cref="Create(HttpClientOptions, TimeProvider)"/>
    /// <param name="pings">Whether HTTP/2 connections are pinged, which is useful for long-running streamed
    /// responses.</param>
    /// <param name="tick">The shared timer that paces the reads of a client that only follows logs, so that one wakeup
    /// serves many lines. Null if reads are not paced.</param>
    internal static HttpClient Create(
        HttpClientOptions options, TimeProvider time, bool pings, ReadTick? tick = null) =>
        new(CreateHandler(options, time, pings, tick))
        {
            Timeout = Timeout.InfiniteTimeSpan,
            DefaultRequestVersion = VersionOf(options),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionOrLower,
            DefaultRequestHeaders = { { "User-Agent", UserAgent } },
        };

    internal static Version VersionOf(HttpClientOptions options) =>
        options.EnableHttp2 ? HttpVersion.Version20 : HttpVersion.Version11;

    internal static HttpMessageHandler CreateHandler(
        HttpClientOptions options, TimeProvider time, bool pings = false, ReadTick? tick = null)
    {
        var connections = new ConnectionsHandler(options, pings) { Tick = tick };
        HttpMessageHandler handler = new CredentialsHandler(Credentials.From(options, time), options, connections)
        {
            // Go ignores a configured Host header, so a file can have one that the server does not know, and that
            // contradicts the name of the handshake. With server_name, the file chooses both names.
            OmitsHostOverTls = string.IsNullOrEmpty(options.Tls?.ServerName)
                && !options.AlwaysSendsHost && !options.Proxy.IsForGrpc,
        };
        return options.FollowRedirects ? new RedirectHandler(handler) : handler;
    }
}

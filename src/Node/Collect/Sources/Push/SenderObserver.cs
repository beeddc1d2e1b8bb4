using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Foundation.Faults;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Middleware that records the failures of an HTTP listener's senders. It ignores probes and scans, which
/// post no data to an ingestion path.</summary>
internal static class SenderObserver
{
    private const byte TlsHandshake = 0x16;
    private const int ReceiverTestBytesMax = 32; // the size limit of weir doctor's test request, with gzip framing

    /// <summary>How long to wait for a connection's first bytes. A connection that is silent for longer is still
    /// served, but a failure of its handshake is not recorded.</summary>
    private static readonly TimeSpan FirstBytesWait = TimeSpan.FromSeconds(1);

    private static readonly string[] IngestionPaths =
        ["push", "raw", "write", "drain", "collect", "logs", "metrics", "traces", "Export"];

    private static readonly object Established = new();

    public static async Task ServeAsync(HttpContext context, RequestDelegate next, ListenerProgress progress)
    {
        int? status = null;
        try
        {
            await next(context);
        }
        catch (Microsoft.AspNetCore.Http.BadHttpRequestException rejected)
        {
            status = rejected.StatusCode;
            throw;
        }
        finally
        {
            Observe(context, status ?? context.Response.StatusCode, progress);
        }
    }

    /// <param name="status">For gRPC, the HTTP status with the same meaning.</param>
    public static void Observe(HttpContext context, int status, ListenerProgress progress)
    {
        // Ignore successes, and failed requests without a body. A 403 counts even without one, because a browser whose
        // CORS preflight is forbidden never posts.
        if (status < Status400BadRequest || (status != Status403Forbidden && !HasData(context))) return;
        if (status == Status400BadRequest && IsReceiverTest(context.Request)) return;
        if (status == Status503ServiceUnavailable) progress.Defer();
        var kind = status switch
        {
            Status401Unauthorized or Status403Forbidden => ListenerFaults.Unauthorized,
            Status400BadRequest or Status415UnsupportedMediaType => ListenerFaults.Malformed,
            Status413PayloadTooLarge or Status429TooManyRequests => ListenerFaults.OverLimit,
            // A 404 on an ingestion path counts only until some data was accepted, because SDKs routinely send all
            // signals to a receiver that wants only one.
            Status404NotFound when !progress.HasAccepted
                && IngestionPaths.Contains(Path.GetFileName(context.Request.Path.Value)) => ListenerFaults.Malformed,
            _ => null,
        };
        if (kind is null) return;
        progress.Reject(kind.Create(Format(context.Connection.RemoteIpAddress)).With("status", status)
            .With("origin", status == Status403Forbidden));
    }

    /// <summary>Runs before TLS, and detects senders that never get as far as a request.</summary>
    public static async Task ConnectAsync(
        ConnectionContext connection, ConnectionDelegate next, ListenerSettings settings, ListenerProgress progress)
    {
        var (first, second) = await PeekAsync(connection);
        await next(connection);
        // Detect a protocol mismatch or a failed TLS handshake from the first bytes. A plaintext sender begins with
        // POST, or with PRI for HTTP/2.
        var hasFailed = settings.Tls is null
            ? first == TlsHandshake || (first == 'P' && second == 'O' && settings.Protocols == HttpProtocols.Http2)
            : first is TlsHandshake or (byte)'P' && !connection.Items.ContainsKey(Established);
        if (!hasFailed) return;
        connection.Items.TryGetValue(AdminTls.Rejection, out var reason);
        progress.FailHandshake(Format((connection.RemoteEndPoint as IPEndPoint)?.Address), reason as string);
    }

    /// <summary>Runs after a successful TLS handshake.</summary>
    public static ConnectionDelegate MarkEstablished(ConnectionDelegate next) => connection =>
    {
        connection.Items[Established] = null;
        return next(connection);
    };

    /// <summary>Whether the request is the test of <c>weir doctor</c>, which posts four invalid bytes on
    /// purpose.</summary>
    private static bool IsReceiverTest(HttpRequest request) => request.ContentLength <= ReceiverTestBytesMax
        && request.Headers.UserAgent.ToString().StartsWith("weir/", StringComparison.Ordinal);

    private static bool HasData(HttpContext context) => HttpMethods.IsPost(context.Request.Method)
        && context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true;

    private static string Format(IPAddress? sender) =>
        (sender is { IsIPv4MappedToIPv6: true } ? sender.MapToIPv4() : sender)?.ToString() ?? "";

    private static async ValueTask<(byte, byte)> PeekAsync(ConnectionContext connection)
    {
        using var late = new CancellationTokenSource(FirstBytesWait);
        try
        {
            var bytes = (await connection.Transport.Input.ReadAsync(late.Token)).Buffer;
            var start = bytes.FirstSpan is [var first, var second, ..] ? (first, second) : default;
            connection.Transport.Input.AdvanceTo(bytes.Start);
            return start;
        }
        catch (Exception silent) when (silent is OperationCanceledException or IOException)
        {
            return default;
        }
    }
}

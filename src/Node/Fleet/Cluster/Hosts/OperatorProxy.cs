using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Hosts;

namespace Weir.Node.Fleet.Cluster.Hosts;

/// <summary>Lets any node answer for the whole fleet. A request about the fleet that carries an operator or reader
/// token is forwarded to a writer, which checks the token. Without such a token, a host answers only for
/// itself.</summary>
internal sealed class OperatorProxy(WriterCalls calls, WriterAddresses addresses)
{
    /// <summary>The path prefix under which a writer serves the fleet's API routes on its port for hosts.</summary>
    public const string Prefix = "/operator";

    /// <summary>The maximum number of writers that are tried for one request.</summary>
    private const int AttemptsMax = 3;

    private const int BodyBytesMax = 1 << 20;

    private static readonly string[] FleetPaths =
    [
        "cluster", "nodes", "shards", "tenants", "destinations", "overview", "ledger", "audit", "tail", "deadletters",
        "services", "hosts", "logs", "tokens", "history", "config", "alerts", "series", "openapi.json",
    ];

    /// <summary>The address of the writer that answered last. Later requests go to the same writer, because only the
    /// writer that runs a <c>weir cluster check</c> knows its progress.</summary>
    private volatile string? _answered;

    /// <summary>Whether this node can check a token itself, which a request for its metrics needs.</summary>
    public bool IsWriter { get; init; }

    public Task HandleAsync(HttpContext context, RequestDelegate next) =>
        Authority.GetClaimedRole(RequestCredentials.GetBearer(context.Request)) switch
        {
            not null when IsAboutFleet(context.Request.Path) => PassOnAsync(context),
            TokenRole.Reader when IsWriter && context.Request.Path == ProbePaths.Metrics => next(context),
            TokenRole.Reader when !IsPublic(context.Request.Path) => AdminServer.TextAsync(
                context, StatusCodes.Status403Forbidden,
                "a reader token works only for the routes of the fleet; this route needs the node's own token"),
            _ => next(context),
        };

    private static bool IsPublic(PathString path) => PagePaths.Contains(path) || ProbePaths.All.Contains(path.Value);

    // Compare in lower case, because ASP.NET's routing ignores case too.
    public static bool IsAboutFleet(PathString path) =>
        path.Value?.ToLowerInvariant().Split('/') is ["", "api", "v1", var first, .. var rest]
        && !rest.Contains("..") && (FleetPaths.Contains(first) || (first == "lanes" && rest.Length > 0));

    private async Task PassOnAsync(HttpContext context)
    {
        var (asked, cancel) = (context.Request, context.RequestAborted);
        context.Features.Get<Microsoft.AspNetCore.Http.Features.IHttpMaxRequestBodySizeFeature>()!.MaxRequestBodySize =
            BodyBytesMax;
        using var body = new MemoryStream();
        await asked.Body.CopyToAsync(body, cancel);
        var failures = new SortedDictionary<string, string>(StringComparer.Ordinal);
        for (var attempt = 0; attempt < AttemptsMax && addresses.Choose(_answered) is { } address; attempt++)
        {
            using var request = new HttpRequestMessage(
                new HttpMethod(asked.Method), $"{Prefix}{asked.Path.ToUriComponent()}{asked.QueryString}")
            {
                Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = body.Length > 0 ? new ByteArrayContent(body.ToArray()) : null,
            };
            request.Headers.TryAddWithoutValidation("Authorization", asked.Headers.Authorization.ToString());
            if (ApiFault.IsAcceptedBy(asked)) request.Headers.TryAddWithoutValidation("Accept", ApiFault.MediaType);
            request.Content?.Headers.TryAddWithoutValidation("Content-Type", asked.ContentType);
            try
            {
                using var answer = await calls.ChannelTo(address).Http.SendAsync(
                    request, HttpCompletionOption.ResponseHeadersRead, cancel);
                _answered = address;
                await CopyAsync(answer, context);
                return;
            }
            catch (Exception away) when (away is HttpRequestException or OperationCanceledException or IOException)
            {
                if (context.Response.HasStarted || cancel.IsCancellationRequested) return;
                _answered = null;
                addresses.NoteFailure(address);
                failures[address] = away.GetBaseException().Message;
                // Do not repeat a request that changes state: the writer may have executed it.
                if (!HttpMethods.IsGet(asked.Method) && !WasNotSent(away)) break;
            }
        }

        var tried = failures.Count == 0 ? "this node has not joined yet"
            : string.Join(", ", failures.Select(failure => $"{failure.Key}: {failure.Value}"));
        await AdminServer.TextAsync(context, StatusCodes.Status502BadGateway,
            $"no writer is reachable: {tried}; omit the operator token to query only this node");
    }

    /// <summary>Whether the connection was never established, so that the request can safely go to another
    /// writer.</summary>
    internal static bool WasNotSent(Exception failure) => failure is HttpRequestException
    {
        HttpRequestError: HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError
            or HttpRequestError.SecureConnectionError or HttpRequestError.ProxyTunnelError,
    };

    private static async Task CopyAsync(HttpResponseMessage answer, HttpContext context)
    {
        // Disable Kestrel's minimum data rate, because a live tail may be idle indefinitely.
        if (context.Features.Get<IHttpMinResponseDataRateFeature>() is { } rate) rate.MinDataRate = null;
        context.Response.StatusCode = (int)answer.StatusCode;
        foreach (var (name, values) in answer.Headers.Concat(answer.Content.Headers))
            context.Response.Headers[name] = values.ToArray();
        await context.Response.StartAsync(context.RequestAborted);
        await answer.Content.CopyToAsync(context.Response.Body, context.RequestAborted);
    }
}

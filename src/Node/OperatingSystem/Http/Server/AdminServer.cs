using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>A part of the node that answers requests on the admin listener.</summary>
public interface IAdminRoutes
{
    void Map(IEndpointRouteBuilder routes);
}

/// <summary>The node's HTTP listener, which serves health probes, metrics, the API and, if enabled, the embedded
/// store.</summary>
/// <remarks>Binds to loopback unless told otherwise. TLS and basic authentication follow the <c>http</c>
/// block.</remarks>
public sealed class AdminServer : IAsyncDisposable
{
    /// <summary>The largest request body, which is what Loki accepts in one push.</summary>
    private const long BodyMax = 100L * 1024 * 1024;

    private const int ConnectionsMax = 1024;

    private const string PrefixFlag = "--server.http.ui-path-prefix";

    private readonly IHost _host;
    private readonly AdminAccess _access;
    private readonly IPEndPoint _address;
    private IEnumerable<IAdminRoutes> _parts = [];
    private Func<HttpContext, RequestDelegate, Task>? _front;

    /// <param name="lineMax">The size limit of the request line, in bytes.</param>
    public AdminServer(IPEndPoint address, AdminAccess access, int lineMax = 8 * 1024)
    {
        access.HasListener = true;
        _address = address;
        HandedSockets.OfProcess.Suspend(address);
        // Also listen on the default address if weir.socket holds it, whatever the flags say. Commands and the packaged
        // configuration use that address.
        var addresses = HandedSockets.OfProcess.Unused.Where(ListenEndpoint.Default.Equals).Prepend(address).Distinct();
        _access = access;
        _host = KestrelHost.Create(Listen, ListenSockets.AddTo, Serve);

        void Listen(KestrelServerOptions kestrel)
        {
            kestrel.Limits.MaxRequestBodySize = BodyMax;
            kestrel.Limits.MaxRequestLineSize = lineMax;
            kestrel.Limits.MaxConcurrentConnections = ConnectionsMax;
            foreach (var one in addresses)
            {
                kestrel.Listen(one, listen =>
                {
                    listen.Protocols = HttpProtocols.Http1;
                    if (access.UsesTls) listen.UseHttps(access.Tls());
                });
            }
        }
    }

    /// <summary>The address of the listener, with the port that the system chose if port 0 was requested.</summary>
    public Uri Address => new(_host.GetUrls().First());

    /// <summary>All routes are also served under this path, for a proxy that does not strip it.</summary>
    internal string PathPrefix { get; init; } = "";

    /// <exception cref="IOException">The address is in use, or does not belong to this host.</exception>
    public Task StartAsync(IEnumerable<IAdminRoutes> parts, CancellationToken cancel) =>
        StartAsync(parts, front: null, cancel);

    /// <param name="front">Middleware that sees each request before the node's own credentials are checked.</param>
    internal async Task StartAsync(
        IEnumerable<IAdminRoutes> parts, Func<HttpContext, RequestDelegate, Task>? front, CancellationToken cancel)
    {
        (_parts, _front) = (parts, front);
        try
        {
            await _host.StartAsync(cancel);
            _access.Listeners = [.. _host.GetUrls().Select(url => IPEndPoint.Parse(url.Split('/')[2]))];
        }
        catch (IOException taken) when (taken.InnerException is AddressInUseException)
        {
            throw new IOException(
                $"{taken.Message.TrimEnd('.')}: stop the process that uses it, or set another address "
                + "(--server.http.listen-addr), also in any URL of the configuration that leads here", taken);
        }
    }

    public async ValueTask DisposeAsync()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        await _host.StopAsync(deadline.Token);
        _host.Dispose();
        HandedSockets.OfProcess.Resume(_address);
    }

    private void Serve(IApplicationBuilder application)
    {
        var prefix = PathString.Empty;
        application.Use((context, next) =>
        {
            Normalize(context, prefix);
            return next(context);
        });
        application.UseRouting();
        application.UseWebSockets();
        if (_front is not null) application.Use(_front);
        application.Use(ExplainUnknownPageAsync);
        application.Use(_access.CheckAsync);
        application.UseExceptionHandler(new ExceptionHandlerOptions { ExceptionHandler = NameFailureAsync });
        application.Use(RefuseMalformedAsync);
        application.Use(ExplainUnknownRouteAsync);
        application.UseEndpoints(routes =>
        {
            foreach (var part in _parts) part.Map(routes);
            prefix = ChoosePrefix(routes);
        });
    }

    /// <summary>Returns the path prefix to use. A prefix such as <c>/loki</c> is ignored, because it would hide routes
    /// at the root, and so stop delivery.</summary>
    private PathString ChoosePrefix(IEndpointRouteBuilder routes)
    {
        var prefix = new PathString($"/{PathPrefix.Trim('/')}".TrimEnd('/'));
        if (!prefix.HasValue) return prefix;
        var hidesRoutes = routes.DataSources.SelectMany(source => source.Endpoints)
            .OfType<RouteEndpoint>().Select(route => $"{route.RoutePattern.RawText}/")
            .Any(path => path.StartsWith($"{prefix}/", StringComparison.OrdinalIgnoreCase));
        if (!hidesRoutes) return prefix;
        _access.Log?.Write(LogSeverity.Warn, "admin",
            "the path prefix is ignored because the API uses that path: choose another, or let the proxy strip it",
            new LogField("path", PathPrefix));
        return PathString.Empty;
    }

    /// <summary>Strips the path prefix and adopts the token header. It runs first, so that access checks and routes see
    /// the same path and token.</summary>
    private void Normalize(HttpContext context, PathString prefix)
    {
        var request = context.Request;
        if (prefix.HasValue
            && request.Path.StartsWithSegments(prefix, StringComparison.OrdinalIgnoreCase, out var rest))
            request.Path = rest.HasValue ? rest : new PathString(PagePaths.Root);
        _access.AdoptTokenHeader(request);
        if (PagePaths.Contains(request.Path)) context.Features.Set(new PageListener(prefix, _access.ChecksOwner));
    }

    /// <summary>Explains a 404, but only to browsers, because commands recognize an unknown route by its empty
    /// body.</summary>
    private static Task ExplainUnknownPageAsync(HttpContext context, RequestDelegate next) =>
        context.GetEndpoint() is null
        && context.Request.Headers.Accept.ToString().StartsWith("text/html", StringComparison.Ordinal)
            ? TextAsync(context, StatusCodes.Status404NotFound, $"not found: {context.Request.Path}. The web UI is at "
                + $"/. If a reverse proxy serves it under a path, let the proxy strip that path, or set {PrefixFlag}.")
            : next(context);

    /// <summary>Gives the empty 404 and 405 of ASP.NET's routing a body, if the client asks for errors as JSON.
    /// </summary>
    internal static async Task ExplainUnknownRouteAsync(HttpContext context, RequestDelegate next)
    {
        await next(context);
        var status = context.Response.StatusCode;
        var isUnrouted = status is StatusCodes.Status404NotFound or StatusCodes.Status405MethodNotAllowed
            && context.Response.ContentType is null;
        if (!isUnrouted || !ApiFault.IsAcceptedBy(context.Request)) return;
        var error = ApiFault.Create(
            status, $"this node does not serve {context.Request.Method} for this path: see /api/v1/openapi.json");
        if (status == StatusCodes.Status404NotFound) error = error with { Code = ApiFault.UnknownRoute };
        await error.WriteAsync(context);
    }

    /// <summary>Describes an unhandled exception in the response. Otherwise an operator would see a bare 500.</summary>
    private static Task NameFailureAsync(HttpContext context)
    {
        var failure = context.Features.Get<IExceptionHandlerFeature>()!.Error;
        return failure is Microsoft.AspNetCore.Http.BadHttpRequestException refused
            ? TextAsync(context, refused.StatusCode, refused.Message)
            : TextAsync(context, StatusCodes.Status500InternalServerError,
                $"this is a bug in Weir, please report it: {failure.GetType().Name}: {failure.Message}");
    }

    /// <summary>Responds with 400 if the body is not the form or JSON that its content type announces.</summary>
    private static async Task RefuseMalformedAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (InvalidDataException malformed)
        {
            await TextAsync(context, StatusCodes.Status400BadRequest, malformed.Message);
        }
    }

    /// <summary>Writes a JSON response.</summary>
    /// <param name="options">Null for the default options of API responses.</param>
    public static Task JsonAsync<T>(HttpContext context, T answer, JsonSerializerOptions? options = null) =>
        context.Response.WriteAsJsonAsync(answer, JsonText.TypeOf<T>(options));

    /// <summary>Writes a JSON response for another program's API: on one line, and with the object's property names
    /// unchanged.</summary>
    public static Task JsonAsync(HttpContext context, JsonObject answer) =>
        JsonAsync(context, answer, JsonText.Foreign);

    /// <summary>Writes a response with one line of text, or an <see cref="ApiFault"/> if the client asks for errors in
    /// that form.</summary>
    public static Task TextAsync(HttpContext context, int status, string text)
    {
        if (status >= StatusCodes.Status400BadRequest && ApiFault.IsAcceptedBy(context.Request))
            return ApiFault.Create(status, text).WriteAsync(context);
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.Body.WriteAsync(Encoding.UTF8.GetBytes(text + "\n")).AsTask();
    }
}

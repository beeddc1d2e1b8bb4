using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Operate.Page;

/// <summary>Serves the web UI at <c>/</c> from files that are embedded in the binary. The UI gets its data from the
/// API.</summary>
internal sealed class PageRoutes : IAdminRoutes
{
    private const string Start = "index.html";

    /// <summary>The Content-Security-Policy. The web UI can run only its own files and call only its own node, whatever
    /// a log line or a label contains.</summary>
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
        + "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        + "require-trusted-types-for 'script'";

    /// <summary>The path prefix in the URLs that <c>index.html</c> refers to. It changes with every build, so browsers
    /// can cache those files permanently and revalidate only <c>index.html</c>.</summary>
    private static readonly string Build = typeof(PageRoutes).Module.ModuleVersionId.ToString("N") + "/";

    public void Map(IEndpointRouteBuilder routes)
    {
        string[] reading = [HttpMethods.Get, HttpMethods.Head];
        routes.MapMethods(PagePaths.Root, reading, context => SendAsync(context, Start));
        routes.MapMethods($"{PagePaths.Files}/{{**file}}", reading, context =>
            SendAsync(context, context.Request.RouteValues["file"] as string ?? Start));
        routes.MapMethods($"{PagePaths.AlloyGraph}/{{**module}}", reading, RedirectToComponentsAsync);
        routes.MapMethods($"{PagePaths.AlloyComponent}/{{**id}}", reading, RedirectToComponentsAsync);
    }

    private static Task RedirectToComponentsAsync(HttpContext context)
    {
        var id = context.Request.RouteValues["id"] is string given ? $"/{Uri.EscapeDataString(given)}" : "";
        context.Response.Redirect($"{GetRoot(context)}/#/components{id}");
        return Task.CompletedTask;
    }

    /// <summary>Returns the URL of the web UI's root: the configured prefix, or else a relative URL, which works under
    /// any path that a proxy strips.</summary>
    private static string GetRoot(HttpContext context)
    {
        var prefix = context.Features.GetRequiredFeature<PageListener>().Prefix;
        return prefix.HasValue ? prefix.ToUriComponent()
            : "." + string.Concat(Enumerable.Repeat("/..", context.Request.Path.Value.AsSpan().Count('/') - 1));
    }

    private static async Task SendAsync(HttpContext context, string path)
    {
        var isForGood = path.StartsWith(Build, StringComparison.Ordinal);
        var file = isForGood ? path[Build.Length..] : path;
        if (await ReadAsync(file) is not { } content)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status404NotFound, "the web UI has no such file");
            return;
        }

        if (file == Start) content = FillStart(content, context);
        var tag = new EntityTagHeaderValue($"\"{Convert.ToHexString(SHA256.HashData(content))[..32]}\"");
        var headers = context.Response.GetTypedHeaders();
        headers.ETag = tag;
        headers.CacheControl = isForGood
            ? new CacheControlHeaderValue { MaxAge = TimeSpan.FromDays(365), Extensions = { new("immutable") } }
            : new CacheControlHeaderValue { NoCache = true };
        context.Response.Headers.ContentSecurityPolicy = Policy;
        context.Response.Headers.XContentTypeOptions = "nosniff";
        context.Response.Headers["Referrer-Policy"] = "no-referrer";
        if (context.Request.GetTypedHeaders().IfNoneMatch.Any(known => known.Compare(tag, useStrongComparison: false)))
        {
            context.Response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        context.Response.ContentType = TypeOf(file);
        context.Response.ContentLength = content.Length;
        if (!HttpMethods.IsHead(context.Request.Method))
            await context.Response.Body.WriteAsync(content, context.RequestAborted);
    }

    /// <returns>The content of the embedded file, or null if it does not exist.</returns>
    private static async Task<byte[]?> ReadAsync(string file)
    {
        await using var stream = typeof(PageRoutes).Assembly.GetManifestResourceStream($"page/{file}");
        if (stream is null) return null;
        var content = new byte[stream.Length];
        await stream.ReadExactlyAsync(content);
        return content;
    }

    /// <summary>Fills in the placeholders of <c>index.html</c>: the URLs of its files, the access mode and the host.
    /// </summary>
    private static byte[] FillStart(byte[] start, HttpContext context)
    {
        var request = context.Request;
        var root = GetRoot(context);
        // A proxy that adds no header passes as its own user. The web UI detects it by comparing this host with the
        // address in the browser.
        var directHost = WebUtility.HtmlEncode(request.Headers.Host.ToString());
        return Encoding.UTF8.GetBytes(new StringBuilder(Encoding.UTF8.GetString(start))
            .Replace("{access}", DescribeAccess(context)).Replace("{host}", directHost)
            .Replace($"{PagePaths.Files}/", $"{WebUtility.HtmlEncode(root)}{PagePaths.Files}/{Build}").ToString());
    }

    private static string DescribeAccess(HttpContext context)
    {
        var bearer = RequestCredentials.GetBearer(context.Request);
        if (RequestCredentials.IsClusterToken(bearer)) return "assigned";
        if (context.Features.Get<Stranger>() is not null) return "stranger";
        var checksOwner = context.Features.GetRequiredFeature<PageListener>().ChecksOwner;
        return checksOwner && bearer.Length == 0 ? "unrestricted" : "restricted";
    }

    private static string TypeOf(string file) => Path.GetExtension(file) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".svg" => "image/svg+xml",
        _ => "text/plain; charset=utf-8",
    };
}

using System.Security.Cryptography;
using System.Text;
using Microsoft.Net.Http.Headers;
using Weir.Node.Platform.Http.Server;

namespace Weir.Node.Operations.Page;

/// <summary>The page at <c>/</c>: files that are a part of the program. What they show they ask the API for.</summary>
internal sealed class PageRoutes : IAdminRoutes
{
    private const string Start = "index.html";

    /// <summary>The page runs its own files and asks its own node, whatever a log line or a label may hold.</summary>
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
        + "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        + "require-trusted-types-for 'script'";

    /// <summary>Stands in the addresses that the start names. Another build of Weir has another one, so a browser keeps
    /// these files for good and asks for the start alone.</summary>
    private static readonly string Build = typeof(PageRoutes).Module.ModuleVersionId.ToString("N") + "/";

    public void Map(IEndpointRouteBuilder routes)
    {
        string[] reading = [HttpMethods.Get, HttpMethods.Head];
        routes.MapMethods(PagePaths.Root, reading, context => SendAsync(context, Start));
        routes.MapMethods($"{PagePaths.Files}/{{**file}}", reading, context =>
            SendAsync(context, context.Request.RouteValues["file"] as string ?? Start));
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

    /// <returns>Null: there is no such file.</returns>
    private static async Task<byte[]?> ReadAsync(string file)
    {
        await using var stream = typeof(PageRoutes).Assembly.GetManifestResourceStream($"page/{file}");
        if (stream is null) return null;
        var content = new byte[stream.Length];
        await stream.ReadExactlyAsync(content);
        return file != Start ? content : Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(content)
            .Replace($"{PagePaths.Files}/", $"{PagePaths.Files}/{Build}", StringComparison.Ordinal));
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

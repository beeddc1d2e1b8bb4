using System.Globalization;
using System.IO.Enumeration;

namespace Weir.Node.Collect.OpenTelemetry.Receiving;

/// <summary>Implements CORS, so that web pages from the configured origins can send telemetry.</summary>
internal sealed class CorsRules(CorsOptions? options)
{
    private const string Any = "*";

    // Headers that browser SDKs send, and that need explicit permission in a cross-origin request.
    private static readonly string[] Headers =
        ["Content-Type", "Authorization", "Content-Encoding", "X-Requested-With"];

    /// <summary>Answers a CORS preflight request.</summary>
    public Task AnswerAsync(HttpContext context)
    {
        var response = context.Response;
        response.StatusCode = StatusCodes.Status204NoContent;
        if (!Admit(context)) return Task.CompletedTask;
        response.Headers.AccessControlAllowMethods = HttpMethods.Post;
        // In requests with credentials, browsers treat * as a literal name, so echo the requested headers.
        response.Headers.AccessControlAllowHeaders = options!.Headers.Contains(Any)
            ? context.Request.Headers.AccessControlRequestHeaders
            : string.Join(", ", Headers.Concat(options.Headers));
        if (options.AgeMax != 0)
            response.Headers.AccessControlMaxAge = Math.Max(options.AgeMax, 0).ToString(CultureInfo.InvariantCulture);
        return Task.CompletedTask;
    }

    /// <returns>Whether the request's origin is allowed. If so, the CORS headers were added to the response.</returns>
    public bool Admit(HttpContext context)
    {
        if (options is null) return false;
        var (origin, answer) = (context.Request.Headers.Origin.ToString(), context.Response.Headers);
        answer.Vary = "Origin";
        List<string> fitting = [.. options.Origins.Where(one => FileSystemName.MatchesSimpleExpression(one, origin))];
        if (origin.Length == 0 || fitting.Count == 0) return false;

        answer.AccessControlAllowOrigin = origin;
        // Allow credentials, because the browser's sendBeacon always sends them. Make an exception for an origin that
        // matches only "*", because otherwise any web page could act as the user.
        if (fitting.Exists(allowed => allowed != Any)) answer.AccessControlAllowCredentials = "true";
        if (options.ExposedHeaders.Count > 0)
            answer.AccessControlExposeHeaders = string.Join(", ", options.ExposedHeaders);
        return true;
    }
}

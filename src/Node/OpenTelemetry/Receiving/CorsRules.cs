using System.Globalization;
using System.IO.Enumeration;

namespace Weir.Node.OpenTelemetry.Receiving;

/// <summary>Lets pages of browsers send, where the configuration names their origins.</summary>
internal sealed class CorsRules(CorsOptions? options)
{
    private const string Any = "*";

    // What pages of other origins may send only when they are told so, and the web's SDKs do send.
    private static readonly string[] Headers =
        ["Content-Type", "Authorization", "Content-Encoding", "X-Requested-With"];

    /// <summary>Answers what a browser asks before it sends.</summary>
    public Task AnswerAsync(HttpContext context)
    {
        var response = context.Response;
        response.StatusCode = StatusCodes.Status204NoContent;
        if (!Admit(context)) return Task.CompletedTask;
        response.Headers.AccessControlAllowMethods = HttpMethods.Post;
        // For requests with credentials, browsers take a star for a name.
        response.Headers.AccessControlAllowHeaders = options!.Headers.Contains(Any)
            ? context.Request.Headers.AccessControlRequestHeaders
            : string.Join(", ", Headers.Concat(options.Headers));
        if (options.AgeMax != 0)
            response.Headers.AccessControlMaxAge = Math.Max(options.AgeMax, 0).ToString(CultureInfo.InvariantCulture);
        return Task.CompletedTask;
    }

    /// <returns>Whether the request is of a page that may send.</returns>
    public bool Admit(HttpContext context)
    {
        if (options is null) return false;
        var (origin, answer) = (context.Request.Headers.Origin.ToString(), context.Response.Headers);
        answer.Vary = "Origin";
        List<string> fitting = [.. options.Origins.Where(one => FileSystemName.MatchesSimpleExpression(one, origin))];
        if (origin.Length == 0 || fitting.Count == 0) return false;

        answer.AccessControlAllowOrigin = origin;
        // sendBeacon always sends credentials. A page that only the star admits must not act as the user.
        if (fitting.Exists(allowed => allowed != Any)) answer.AccessControlAllowCredentials = "true";
        if (options.ExposedHeaders.Count > 0)
            answer.AccessControlExposeHeaders = string.Join(", ", options.ExposedHeaders);
        return true;
    }
}

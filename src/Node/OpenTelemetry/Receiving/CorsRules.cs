using System.Globalization;
using System.IO.Enumeration;

namespace Weir.Node.OpenTelemetry.Receiving;

/// <summary>Lets pages of browsers send, where the configuration names their origins.</summary>
internal sealed class CorsRules(CorsOptions? options)
{
    // What pages of other origins may send only when they are told so, and the web's SDKs do send.
    private static readonly string[] Headers = ["Content-Type", "Authorization", "Content-Encoding"];

    /// <summary>Answers what a browser asks before it sends.</summary>
    public Task AnswerAsync(HttpContext context)
    {
        var response = context.Response;
        response.StatusCode = StatusCodes.Status204NoContent;
        if (!Admit(context)) return Task.CompletedTask;
        response.Headers.AccessControlAllowMethods = HttpMethods.Post;
        response.Headers.AccessControlAllowHeaders = string.Join(", ", Headers.Concat(options!.Headers));
        if (options.AgeMax > 0)
            response.Headers.AccessControlMaxAge = options.AgeMax.ToString(CultureInfo.InvariantCulture);
        return Task.CompletedTask;
    }

    /// <returns>Whether the request is of a page that may send.</returns>
    public bool Admit(HttpContext context)
    {
        var origin = context.Request.Headers.Origin.ToString();
        if (options is null || origin.Length == 0
            || !options.Origins.Any(allowed => FileSystemName.MatchesSimpleExpression(allowed, origin))) return false;
        context.Response.Headers.AccessControlAllowOrigin = origin;
        context.Response.Headers.Vary = "Origin";
        return true;
    }
}

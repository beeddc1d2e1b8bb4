using System.Text.Json.Serialization;
using Microsoft.AspNetCore.WebUtilities;
using Weir.Node.OperatingSystem.Logging;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>An error response. A client that accepts <c>application/problem+json</c> gets it in the form of RFC 9457,
/// and other clients get the detail as one line of text.</summary>
/// <param name="Title">The reason phrase of the status.</param>
/// <param name="Code">The kind of error, for programs. It never changes after a release.</param>
/// <param name="Detail">The explanation for people. Its wording can change.</param>
internal sealed record ApiFault(int Status, string Title, string Code, string Detail)
{
    public const string MediaType = "application/problem+json";
    public const string UnknownParameter = "unknown_parameter";
    public const string InvalidParameter = "invalid_parameter";
    public const string MissingParameter = "missing_parameter";
    public const string UnknownRoute = "unknown_route";

    /// <summary>The query parameter that is unknown, invalid or missing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Parameter { get; init; }

    /// <summary>The query parameters of the route, if the error is about one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ValidParameters { get; init; }

    public static ApiFault Create(int status, string detail) =>
        new(status, ReasonPhrases.GetReasonPhrase(status), GetCode(status), detail);

    public static bool IsAcceptedBy(HttpRequest request) =>
        request.Headers.Accept.ToString().Contains(MediaType, StringComparison.OrdinalIgnoreCase);

    public Task WriteAsync(HttpContext context)
    {
        if (!IsAcceptedBy(context.Request)) return AdminServer.TextAsync(context, Status, Detail);
        context.Response.StatusCode = Status;
        context.Response.ContentType = MediaType;
        return context.Response.Body.WriteAsync(JsonText.ToBytes(this)).AsTask();
    }

    private static string GetCode(int status) => status switch
    {
        StatusCodes.Status401Unauthorized => "unauthorized",
        StatusCodes.Status403Forbidden => "forbidden",
        StatusCodes.Status404NotFound => "not_found",
        StatusCodes.Status405MethodNotAllowed => "method_not_allowed",
        StatusCodes.Status409Conflict => "conflict",
        StatusCodes.Status413PayloadTooLarge => "too_large",
        StatusCodes.Status429TooManyRequests => "too_many_requests",
        StatusCodes.Status502BadGateway => "node_failed",
        StatusCodes.Status503ServiceUnavailable => "unavailable",
        >= StatusCodes.Status500InternalServerError => "internal",
        _ => "invalid_request",
    };
}

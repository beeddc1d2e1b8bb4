using System.Security.Authentication;

namespace Weir.Node.Platform.Http.Clients;

/// <summary>Words for a failed request or handshake: what the exceptions say, innermost last. URLs with credentials
/// are in none.</summary>
internal static class FailureText
{
    public static string Of(Exception fault)
    {
        var text = fault switch
        {
            // "Resource temporarily unavailable" alone does not tell that a name server was asked.
            HttpRequestException { HttpRequestError: HttpRequestError.NameResolutionError } =>
                $"the host name cannot be resolved: {fault.Message}",
            HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
                or HttpRequestException { InnerException: AuthenticationException }
                when fault.InnerException is not null => "TLS handshake failed",
            _ => OnlyPointsOn(fault) ? "" : fault.Message,
        };
        for (var inner = fault.InnerException; inner is not null; inner = inner.InnerException)
        {
            if (!text.Contains(inner.Message, StringComparison.Ordinal) && !OnlyPointsOn(inner))
                text += text.Length == 0 ? inner.Message : ": " + inner.Message;
        }

        return text;
    }

    private static bool OnlyPointsOn(Exception fault) =>
        fault.InnerException is not null
        && (fault.Message.Contains("inner exception", StringComparison.OrdinalIgnoreCase)
            || fault.Message.Contains("InnerException", StringComparison.Ordinal));
}

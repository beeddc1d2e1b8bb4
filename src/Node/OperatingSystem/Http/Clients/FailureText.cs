using System.Security.Authentication;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Describes a failed request or handshake by joining the messages of its exceptions, innermost last. None of
/// them contains a URL with credentials.</summary>
internal static class FailureText
{
    public static string Of(Exception fault)
    {
        if (Find<ClientCertificateException>(fault) is { } rejected)
            return rejected.Message + RedirectText.Of(fault);
        var text = fault switch
        {
            ProxyException => fault.Message,
            // "Resource temporarily unavailable" alone does not show that a DNS lookup failed.
            HttpRequestException { HttpRequestError: HttpRequestError.NameResolutionError } =>
                $"the host name cannot be resolved: {fault.Message}",
            HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
                or HttpRequestException { InnerException: AuthenticationException }
                when fault.InnerException is not null => "TLS handshake failed",
            _ => OnlyPointsOn(fault) ? "" : fault.Message,
        };
        for (var inner = fault.InnerException; inner is not null; inner = inner.InnerException)
        {
            var message = inner is ObjectDisposedException ? "the connection was closed" : inner.Message;
            if (!text.Contains(message, StringComparison.Ordinal) && !OnlyPointsOn(inner))
                text += text.Length == 0 ? message : ": " + message;
        }

        return text + RedirectText.Of(fault);
    }

    /// <summary>Appends to a timeout message the connection step that the request was waiting for. Adds no step if it
    /// was waiting for the response.</summary>
    public static string AddStep(string timedOut, OperationCanceledException cancelled) =>
        (Find<UnconnectedException>(cancelled) is { } step ? $"{timedOut}: {step.Message}" : timedOut)
        + RedirectText.Of(cancelled);

    /// <returns>The outermost exception of this type; null if there is none.</returns>
    public static T? Find<T>(Exception? failure)
        where T : Exception => failure is null ? null : failure as T ?? Find<T>(failure.InnerException);

    private static bool OnlyPointsOn(Exception fault) =>
        fault.InnerException is not null
        && (fault.Message.Contains("inner exception", StringComparison.OrdinalIgnoreCase)
            || fault.Message.Contains("InnerException", StringComparison.Ordinal));
}

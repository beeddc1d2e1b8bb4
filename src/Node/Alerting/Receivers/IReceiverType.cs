using System.Net.Http.Headers;

namespace Weir.Node.Alerting.Receivers;

/// <summary>A kind of service that gets notifications. It has no state and does no I/O.</summary>
/// <seealso href="docs/contributing/extending.md"/>
internal interface IReceiverType
{
    /// <summary>Prometheus' <c>resend-delay</c>.</summary>
    const long ResendMs = 60_000;

    /// <summary>The value of <c>type</c>, in lower case.</summary>
    string Name { get; }

    /// <summary>People read its messages, so it gets at most one a second, and only the latest severity of an alert.
    /// Otherwise a program reads them, and identifies each alert by its labels.</summary>
    bool IsChat { get; }

    /// <summary>The host names of the public service. A receiver at one of them needs no <c>type</c>.</summary>
    IReadOnlyList<string> Hosts => [];

    /// <summary>The service groups alerts itself, and lets them expire. It gets each change at once, and the firing
    /// alerts again after <see cref="ResendMs"/>.</summary>
    bool GroupsAlerts => false;

    /// <summary>Log text may go only into the body, and only as text.</summary>
    /// <param name="receiver">The name of the receiver.</param>
    /// <param name="url">The configured URL without its credentials. The method may change it.</param>
    HttpRequestMessage CreateRequest(string receiver, UriBuilder url, INotification message);

    /// <returns>How long a failed response asks to wait; 0 if it does not say, or gives a date.</returns>
    double ReadRetrySeconds(Uri url, HttpResponseHeaders headers) => ReceiverHttp.ReadNumber(headers, "Retry-After");
}

using System.Net.Http.Headers;

namespace Weir.Node.Watch.Alerting.Receivers;

/// <summary>A kind of service that gets notifications. It has no state and does no I/O.</summary>
/// <seealso href="docs/contributing/extending.md"/>
internal interface IReceiverType
{
    /// <summary>How often firing alerts are sent again to a receiver that lets them expire. It equals Prometheus'
    /// <c>resend-delay</c>.</summary>
    const long ResendMs = 60_000;

    /// <summary>The value of <c>type</c>, in lower case.</summary>
    string Name { get; }

    /// <summary>True if people read the messages: the receiver gets at most one per second, and only the latest
    /// severity of an alert. False if a program reads them, and identifies each alert by its labels.</summary>
    bool IsChat { get; }

    /// <summary>The host names of the public service. A receiver at one of them needs no <c>type</c>.</summary>
    IReadOnlyList<string> Hosts => [];

    /// <summary>The service groups alerts itself, and lets them expire. It gets each change at once, and the firing
    /// alerts again after <see cref="ResendMs"/>.</summary>
    bool GroupsAlerts => false;

    /// <summary>Builds the HTTP request for a message. Log text may go only into the body, and only as plain
    /// text.</summary>
    /// <param name="receiver">The name of the receiver.</param>
    /// <param name="url">The configured URL without its credentials. The method may change it.</param>
    HttpRequestMessage CreateRequest(string receiver, UriBuilder url, INotification message);

    /// <returns>The delay in seconds that a failed response asks for; 0 if it gives none, or gives a date.</returns>
    double ReadRetrySeconds(Uri url, HttpResponseHeaders headers) => ReceiverHttp.ReadNumber(headers, "Retry-After");
}

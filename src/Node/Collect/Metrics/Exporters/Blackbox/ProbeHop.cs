using System.Net;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary>One request of an HTTP probe: the first request, or one that follows a redirect. A redirect changes the
/// method and the body as it does in Go's HTTP client.</summary>
internal sealed record ProbeHop(Uri Url, HttpMethod Method, ReadOnlyMemory<byte> Body)
{
    /// <summary>Whether the <c>Host</c> header that the module configures is sent. False after a redirect to an
    /// absolute URL.</summary>
    public bool KeepsHost { get; init; } = true;

    /// <returns>Null if the response is not a redirect that can be followed.</returns>
    public ProbeHop? Follow(HttpResponseMessage response)
    {
        var location = response.Headers.Location;
        if (location is null || !Uri.TryCreate(Url, location, out var url) || url.Scheme is not ("http" or "https"))
            return null;
        var isRelative = !location.IsAbsoluteUri && url.Authority == Url.Authority;
        var next = this with { Url = url, KeepsHost = KeepsHost && isRelative };
        return response.StatusCode switch
        {
            HttpStatusCode.TemporaryRedirect or HttpStatusCode.PermanentRedirect => next,
            HttpStatusCode.MovedPermanently or HttpStatusCode.Found or HttpStatusCode.SeeOther =>
                next with { Method = Method == HttpMethod.Head ? Method : HttpMethod.Get, Body = default },
            _ => null,
        };
    }
}

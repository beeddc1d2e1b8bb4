using System.Globalization;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;

namespace Weir.Node.Watch.Alerting.Receivers;

/// <summary>HTTP helpers that the receiver types share.</summary>
internal static class ReceiverHttp
{
    public static HttpRequestMessage CreatePost(UriBuilder url, JsonNode body) =>
        CreatePost(url, body.ToJsonString(), "application/json");

    public static HttpRequestMessage CreatePost(UriBuilder url, string body, string mediaType = "text/plain") =>
        new(HttpMethod.Post, url.Uri) { Content = new StringContent(body, Encoding.UTF8, mediaType) };

    /// <summary>Adds a query parameter, unless its value is empty.</summary>
    public static void AddParameter(UriBuilder url, string name, string value)
    {
        var separator = url.Query.Length > 0 ? "&" : "";
        if (value.Length > 0) url.Query += $"{separator}{name}={Uri.EscapeDataString(value)}";
    }

    /// <returns>0 if the header is missing or is no number.</returns>
    public static double ReadNumber(HttpResponseHeaders headers, string name) =>
        headers.NonValidated.TryGetValues(name, out var values)
        && double.TryParse(values.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && double.IsFinite(number) ? number : 0;
}

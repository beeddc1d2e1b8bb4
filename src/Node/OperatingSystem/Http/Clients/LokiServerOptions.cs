namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>The settings for requests to one URL of a Loki server. Remote write and OTLP endpoints use them
/// too.</summary>
public sealed record LokiServerOptions
{
    /// <summary>The URL, which is used unchanged. A user and password in it become basic authentication.</summary>
    public required Uri Url { get; init; }

    /// <summary>The timeout for the whole request, from connecting to the last byte of the response. Default 10
    /// s.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The <c>Content-Encoding</c> header of a body; "" to omit it.</summary>
    public string ContentEncoding { get; init; } = "";

    /// <summary>The <c>Content-Type</c> header of a pushed body.</summary>
    public string ContentType { get; init; } = "application/x-protobuf";

    /// <summary>The response header with the number of written samples, for remote write 2.0; "" if none is required. A
    /// 2xx response is not an acceptance unless it has this header or the one for written histograms.</summary>
    public string ReceiptHeader { get; init; } = "";

    /// <summary>Headers that are sent with each request, unless Weir sets the same header itself.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = new Dictionary<string, string>();

    /// <summary>The headers that carry the tenant. If the list is empty, <c>X-Scope-OrgID</c> is used.</summary>
    internal IReadOnlyList<string> TenantHeaders { get; init; } = [];
}

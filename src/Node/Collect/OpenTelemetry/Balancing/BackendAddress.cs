using Weir.Routing.Configuration.Http;

namespace Weir.Node.Collect.OpenTelemetry.Balancing;

/// <summary>Formats and validates backend addresses. The hash ring needs them spelled as the OpenTelemetry Collector
/// does.</summary>
internal static class BackendAddress
{
    public const int DefaultPort = 4317;

    /// <summary>The most backends that one exporter may have.</summary>
    public const int BackendsMax = 512;

    /// <param name="port">The port, or "" to omit it.</param>
    public static string Of(string host, string port) =>
        (host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host) + (port.Length > 0 ? $":{port}" : "");

    public static string WithPort(string backend) =>
        backend.LastIndexOf(':') > backend.LastIndexOf(']') ? backend : $"{backend}:{DefaultPort}";

    /// <summary>Whether the text is a host name or address, with an optional port.</summary>
    public static bool IsValid(string backend) =>
        backend.AsSpan().IndexOfAny("/@?# ") < 0 && !backend.EndsWith(':')
        && HttpAddress.TryParse($"http://{WithPort(backend)}", out _, out _);

    /// <summary>Removes invalid and duplicate backends, and sorts the rest in the order that the ring uses.</summary>
    public static string[] Sort(IEnumerable<string> backends) =>
    [
        .. backends.Where(IsValid).Order(StringComparer.Ordinal)
            .DistinctBy(backend => HttpAddress.Parse($"http://{WithPort(backend)}").Authority),
    ];
}

using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds OpenTelemetry exporters whose endpoint does not fit their protocol, TLS setting or path.</summary>
internal sealed class OtlpEndpointCheck : IConfigurationCheck
{
    private const string Code = "otlp-endpoint";
    private const string Endpoint = "endpoint";
    private const string GrpcPort = ":4317";
    private const string HttpPort = ":4318";
    private const int LokiPort = 3100;

    private static readonly string[] SignalPaths = ["/v1/logs", "/v1/metrics", "/v1/traces"];

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var client in ClientsOf(configuration, "otelcol.exporter.otlp")) ExamineGrpc(client, findings);
        foreach (var client in ClientsOf(configuration, "otelcol.exporter.otlphttp")) ExamineHttp(client, findings);
    }

    private static IEnumerable<BodyView> ClientsOf(ConfigurationView configuration, string exporter) =>
        configuration.Named(exporter).SelectMany(one => one.Body.Blocks).Where(block => block.Name == "client");

    private static void ExamineGrpc(BodyView client, Findings findings)
    {
        var endpoint = client.Text(Endpoint).TrimEnd('/');
        if (endpoint.EndsWith(HttpPort, StringComparison.Ordinal))
        {
            findings.Add(Code, client.PlaceOf(Endpoint),
                "port 4318 is for OTLP over HTTP, but this exporter uses gRPC",
                "use port 4317, or otelcol.exporter.otlphttp");
        }
        else if (endpoint.EndsWith(GrpcPort, StringComparison.Ordinal)
            && !endpoint.Contains("://", StringComparison.Ordinal) && client.Blocks.All(block => block.Name != "tls"))
        {
            findings.Add(Code, client.PlaceOf(Endpoint),
                "this exporter uses TLS by default, but most receivers on port 4317 do not",
                "add tls { insecure = true } to client, unless the receiver has a certificate");
        }
    }

    private static void ExamineHttp(BodyView client, Findings findings)
    {
        if (!HttpAddress.TryParse(client.Text(Endpoint), out var url, out _)) return;
        var server = url.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped);
        var path = url.AbsolutePath.TrimEnd('/');
        if (server.EndsWith(GrpcPort, StringComparison.Ordinal))
        {
            findings.Add(Code, client.PlaceOf(Endpoint),
                "port 4317 is for OTLP over gRPC, but this exporter uses HTTP",
                "use port 4318, or otelcol.exporter.otlp");
        }
        else if (path.StartsWith("/loki/", StringComparison.Ordinal) || (url.Port == LokiPort && path.Length == 0))
        {
            findings.Add(Code, client.PlaceOf(Endpoint), "Loki does not accept OTLP at this address",
                $"use endpoint = \"{server}/otlp\"");
        }
        else if (Array.Find(SignalPaths, signal => path.EndsWith(signal, StringComparison.Ordinal)) is { } signal)
        {
            findings.Add(Code, client.PlaceOf(Endpoint),
                $"{signal} is appended to the endpoint automatically, so the URL would contain it twice",
                $"write endpoint = \"{new DisplayUrl(server + path[..^signal.Length])}\"");
        }
    }
}

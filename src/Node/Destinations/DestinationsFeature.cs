using Weir.Node.Features;
using Weir.Node.Platform.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Destinations;

/// <summary>Pushes to Loki and Prometheus endpoints.</summary>
internal sealed class DestinationsFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.echo"] = host => new EchoComponent(host),
        ["loki.write"] = host => new WriteComponent(
            host, node.Delivery, endpoint => node.Open?.Invoke(host.Id, endpoint) ?? OpenPush(endpoint, node.Time),
            (endpoint, address) => OpenQuery(endpoint, address, node.Time), node.Writers, node.IsUndefined)
        {
            Files = new SettingFiles(node.Watches),
        },
        ["prometheus.echo"] = host => new PrometheusEchoComponent(host),
        ["prometheus.remote_write"] = host => new RemoteWriteComponent(
            host, node.Delivery, endpoint => node.Open?.Invoke(host.Id, endpoint) ?? OpenPush(endpoint, node.Time),
            node.Writers, node.IsUndefined)
        {
            Files = new SettingFiles(node.Watches),
        },
    };

    private static LokiPushClient OpenPush(EndpointOptions endpoint, TimeProvider time) => new(
        new LokiServerOptions
        {
            Url = HttpAddress.Parse(endpoint.Url),
            Timeout = endpoint.RemoteTimeout,
            Headers = endpoint.Headers,
        },
        endpoint.Http, time);

    private static IPushClient OpenPush(RemoteWriteEndpointOptions endpoint, TimeProvider time)
    {
        const string Version = "X-Prometheus-Remote-Write-Version";
        var headers = new Dictionary<string, string>(endpoint.Headers, StringComparer.OrdinalIgnoreCase)
        {
            [Version] = endpoint.IsVersion2 ? "2.0.0" : "0.1.0",
        };
        var server = new LokiServerOptions
        {
            Url = HttpAddress.Parse(endpoint.Url),
            Timeout = endpoint.RemoteTimeout,
            ContentEncoding = "snappy",
            Headers = headers,
        };
        if (!endpoint.IsVersion2) return new LokiPushClient(server, endpoint.Client, time);
        return new SymbolPushClient(new LokiPushClient(server with
        {
            ContentType = $"{server.ContentType};proto={endpoint.ProtobufMessage}",
            ReceiptHeader = "X-Prometheus-Remote-Write-Samples-Written", // one that knows 1.0 only reads an empty push
        }, endpoint.Client, time));
    }

    public static LokiQueryClient OpenQuery(
        EndpointOptions endpoint, LookupAddress address, TimeProvider time) => new(
        new LokiServerOptions { Url = address.Url, Timeout = endpoint.RemoteTimeout, Headers = address.Headers },
        address.Http, time);
}

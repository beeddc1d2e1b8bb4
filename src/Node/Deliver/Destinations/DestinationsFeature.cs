using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Destinations;

/// <summary>Pushes to Loki and Prometheus endpoints.</summary>
internal sealed class DestinationsFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.echo"] = host => new EchoComponent(host),
        ["loki.write"] = host => new WriteComponent(
            host, node.Delivery, endpoint => node.Open?.Invoke(host.Id, endpoint) ?? OpenPush(endpoint, node),
            (endpoint, address) => OpenQuery(endpoint, address, node.Time, node.Access), node.Writers, node.IsUndefined)
        {
            Files = new SettingFiles(node.Watches),
        },
        ["prometheus.echo"] = host => new PrometheusEchoComponent(host),
        ["prometheus.remote_write"] = host => new RemoteWriteComponent(
            host, node.Delivery, endpoint => node.Open?.Invoke(host.Id, endpoint) ?? OpenPush(endpoint, node.Time),
            node.Writers, node.IsUndefined)
        {
            Files = new SettingFiles(node.Watches),
            SeriesFile = node.StoragePath is { } storage ? new SeriesFile(storage, host.Id) : null,
        },
    };

    private static LokiPushClient OpenPush(EndpointOptions endpoint, ComponentContext node)
    {
        var server = new LokiServerOptions
        {
            Url = HttpAddress.Parse(endpoint.Url),
            Timeout = endpoint.RemoteTimeout,
            Headers = endpoint.Headers,
        };
        return new LokiPushClient(Authorize(server, endpoint.Http, node.Access), endpoint.Http, node.Time);
    }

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
            // Require this response header, because a receiver that only supports remote write 1.0 would accept the
            // body as an empty push.
            ReceiptHeader = "X-Prometheus-Remote-Write-Samples-Written",
        }, endpoint.Client, time));
    }

    /// <param name="access">The listeners and token of this process's admin endpoint; null if it has no admin
    /// endpoint.</param>
    public static LokiQueryClient OpenQuery(
        EndpointOptions endpoint, LookupAddress address, TimeProvider time, AdminAccess? access = null)
    {
        var server = new LokiServerOptions
        {
            Url = address.Url, Timeout = endpoint.RemoteTimeout, Headers = address.Headers,
        };
        return new LokiQueryClient(Authorize(server, address.Http, access), address.Http, time);
    }

    private static LokiServerOptions Authorize(LokiServerOptions server, HttpClientOptions http, AdminAccess? access) =>
        access is null ? server : OwnStore.Authorize(server, http.Proxy, access.Listeners, access.OwnStoreToken);
}

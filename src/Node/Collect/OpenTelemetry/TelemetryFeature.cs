using Weir.Node.Collect.OpenTelemetry.Balancing;
using Weir.Node.Collect.OpenTelemetry.Receiving;
using Weir.Node.Collect.OpenTelemetry.Sampling;
using Weir.Node.Deliver.Otlp;
using Weir.Node.Features;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Bridges;
using Weir.Routing.Pipeline.Connectors;
using Weir.Routing.Pipeline.Processors;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.OpenTelemetry;

/// <summary>Registers the <c>otelcol.*</c> components.</summary>
internal sealed class TelemetryFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["otelcol.auth.basic"] = host => new AuthenticationComponent<BasicHandlerOptions>(host),
        ["otelcol.auth.bearer"] = host => new AuthenticationComponent<BearerHandlerOptions>(host),
        ["otelcol.auth.headers"] = host => new AuthenticationComponent<HeadersHandlerOptions>(host),
        ["otelcol.auth.oauth2"] = host => new AuthenticationComponent<OAuth2HandlerOptions>(host),
        ["otelcol.connector.host_info"] = host => new HostInfoComponent(host),
        ["otelcol.connector.servicegraph"] = host => new TraceMetricsComponent<ServiceGraphOptions>(host),
        ["otelcol.connector.spanlogs"] = host => new SpanLogsComponent(host),
        ["otelcol.connector.spanmetrics"] = host => new TraceMetricsComponent<SpanMetricsOptions>(host),
        ["otelcol.exporter.debug"] = host => new DebugExporterComponent(host),
        ["otelcol.exporter.loadbalancing"] = host => new LoadBalancer(
            host, node.Delivery, backend => OpenClient(node, host.Id, backend), BackendResolver.OfSystem(node.Time)),
        ["otelcol.exporter.loki"] = host => new LokiExporterComponent(host),
        ["otelcol.exporter.prometheus"] = host => new PrometheusExporterComponent(host),
        ["otelcol.exporter.otlp"] = host => new OtlpExporterComponent<OtlpGrpcOptions>(
            host, node.Delivery, endpoint => OpenClient(node, host.Id, endpoint), node.Writers, node.IsUndefined),
        ["otelcol.exporter.otlphttp"] = host => new OtlpExporterComponent<OtlpHttpOptions>(
            host, node.Delivery, endpoint => OpenClient(node, host.Id, endpoint), node.Writers, node.IsUndefined),
        ["otelcol.processor.attributes"] = host => new ProcessorComponent<AttributesOptions>(host),
        ["otelcol.processor.batch"] = host => new ProcessorComponent<BatchOptions>(host),
        ["otelcol.processor.deltatocumulative"] = host => new DeltaToCumulativeComponent(host),
        ["otelcol.processor.discovery"] = host => new ProcessorComponent<DiscoveryProcessorOptions>(host),
        ["otelcol.processor.filter"] = host => new ProcessorComponent<FilterOptions>(host),
        ["otelcol.processor.memory_limiter"] = host => new ProcessorComponent<MemoryLimiterOptions>(host),
        ["otelcol.processor.probabilistic_sampler"] = host => new ProcessorComponent<SamplerOptions>(host),
        ["otelcol.processor.resourcedetection"] = host => new ProcessorComponent<ResourceDetectionOptions>(host),
        ["otelcol.processor.tail_sampling"] = host => new TailSampler(host, node.Delivery),
        ["otelcol.processor.transform"] = host => new ProcessorComponent<TransformOptions>(host),
        ["otelcol.receiver.loki"] = host => new LokiReceiverComponent(host),
        ["otelcol.receiver.prometheus"] = host => new PrometheusReceiverComponent(host),
        ["otelcol.receiver.otlp"] = host => new OtlpSource(host, node.Positions),
    };

    private static IPushClient OpenClient(ComponentContext node, string component, OtlpEndpointOptions endpoint)
    {
        if (node.Open is { } open) return open(OtlpSignals.DestinationOf(component, endpoint.Signal), endpoint);
        return endpoint.IsGrpc ? new OtlpGrpcClient(endpoint, node.Time) : new OtlpHttpClient(endpoint, node.Time);
    }
}

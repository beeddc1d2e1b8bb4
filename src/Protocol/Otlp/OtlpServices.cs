namespace Weir.Protocol.Otlp;

/// <summary>The paths of the gRPC calls that export each signal.</summary>
public static class OtlpServices
{
    public const string Logs = "/opentelemetry.proto.collector.logs.v1.LogsService/Export";
    public const string Metrics = "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export";
    public const string Traces = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";
}

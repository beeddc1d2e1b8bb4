namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of OpenTelemetry endpoints, load balancing, tail sampling and metric conversions.</summary>
internal static class TelemetryFaults
{
    public static readonly FaultKind NoBackend = new("telemetry.no_backend", FaultLevel.Error)
    {
        Meaning = "The resolver of otelcol.exporter.loadbalancing finds no backend.",
        Cause = "there is no backend[[ for {subject}]][[{hostnames:if} with a host name]], so everything waits in "
            + "the spool",
        Remedy = "start a backend and wait until it is ready, or correct the resolver block",
    };

    public static readonly FaultKind TooManyBackends = new("telemetry.too_many_backends", FaultLevel.Warning)
    {
        Meaning = "The resolver finds more backends than one exporter can use.",
        Cause = "only {used} of {found} backends are used",
        Remedy = "spread them over several exporters",
    };

    public static readonly FaultKind EndpointWarning = new("telemetry.endpoint_warning", FaultLevel.Note)
    {
        Meaning = "In the last five minutes, an OTLP endpoint sent a partial success with a text and a count of 0.",
        Cause = "the endpoint accepted the data with a warning: {answer}",
        Remedy = "look the warning up in the endpoint's documentation; Weir does not resend the data",
    };

    public static readonly FaultKind SamplingFull = new("telemetry.sampling_full", FaultLevel.Error)
    {
        Meaning = "Spans that wait for a tail sampling decision have reached their share of the spool.",
        Cause = "spans of undecided traces fill half of the spool, which causes backpressure",
        Remedy = "increase the spool size, or reduce decision_wait",
    };

    public static readonly FaultKind SamplesWithoutTarget = new("telemetry.samples_without_target", FaultLevel.Warning)
    {
        Meaning = "otelcol.receiver.prometheus drops samples that have no name, or that were not scraped and lack job "
            + "or instance.",
        Cause = "samples[[ of {metric}]] without a name, job or instance were dropped in the last 5 minutes",
        Remedy = "add the missing label in a prometheus.relabel before this component",
    };

    public static readonly FaultKind SamplesDuplicated = new("telemetry.samples_duplicated", FaultLevel.Warning)
    {
        Meaning = "otelcol.receiver.prometheus gets several values for the same labels and time, and keeps the last.",
        Cause = "samples[[ of {metric}]] with the same labels and time were dropped in the last 5 minutes",
        Remedy = "keep the label that tells these series apart in prometheus.relabel, or drop the metric there",
    };

    public static readonly FaultKind HistogramInvalid = new("telemetry.histogram_invalid", FaultLevel.Warning)
    {
        Meaning = "A histogram cannot be converted between OTLP and Prometheus: its buckets do not match its bounds, "
            + "or are too wide or too far apart.",
        Cause = "histograms[[ of {metric}]] with unusable buckets were dropped in the last 5 minutes",
        Remedy = "correct the buckets of this metric in the application",
    };

    public static readonly FaultKind DeltaDropped = new("telemetry.delta_dropped", FaultLevel.Note)
    {
        Meaning = "otelcol.exporter.prometheus receives metrics with delta temporality, and Prometheus needs totals.",
        Cause = "delta metrics[[ such as {metric}]] were dropped in the last 5 minutes",
        Remedy = "send them through otelcol.processor.deltatocumulative first",
    };

    public static readonly FaultKind DeltaOutOfOrder = new("telemetry.delta_out_of_order", FaultLevel.Note)
    {
        Meaning = "otelcol.processor.deltatocumulative drops points that are not newer than the total of their stream.",
        Cause = "repeated or out-of-order points[[ of {metric}]] are dropped",
        Remedy = "if several processes send this metric, give each its own service.instance.id",
    };

    public static readonly FaultKind DeltaSeriesShared = new("telemetry.delta_series_shared", FaultLevel.Note)
    {
        Meaning = "Delta metrics are summed for each resource, but several resources become one Prometheus series, as "
            + "with the runs of a job.",
        Cause = "counters[[ of the service {subject}]], such as {metric}, were wrong in the last 5 minutes: its "
            + "resources differ in {attributes}, so each has its own total, but they share one series",
        Remedy = "for a job that runs repeatedly, remove those attributes in an otelcol.processor.transform before "
            + "otelcol.processor.deltatocumulative, with delete_key(resource.attributes, \"{attribute}\") in "
            + "metric_statements with context = \"resource\"; set max_stale of deltatocumulative above the time "
            + "between two runs; for processes that run at the same time, give each its own service.instance.id",
    };

    public static readonly FaultKind DeltaStreamLimit = new("telemetry.delta_stream_limit", FaultLevel.Warning)
    {
        Meaning = "otelcol.processor.deltatocumulative has reached max_streams or its memory limit.",
        Cause = "new streams[[ of {metric}]] are dropped at the limit of {streams} streams",
        Remedy = "remove attributes with many values, reduce max_stale, or raise max_streams if it is set"
            + "[[; a memory limit of {memory:bytes} allows more streams]]",
    };
}

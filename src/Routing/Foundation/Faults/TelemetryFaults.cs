namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of OpenTelemetry load balancing and tail sampling.</summary>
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

    public static readonly FaultKind SamplingFull = new("telemetry.sampling_full", FaultLevel.Error)
    {
        Meaning = "Spans that wait for a tail sampling decision have reached their share of the spool.",
        Cause = "spans of undecided traces fill half of the spool, which causes backpressure",
        Remedy = "increase the spool size, or reduce decision_wait",
    };
}

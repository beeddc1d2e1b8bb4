using Weir.Protocol.Checksums;
using Weir.Protocol.Otlp;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>The only part of <c>otelcol.processor.batch</c> that has an effect: it keeps only the configured headers of
/// a request, and limits the number of combinations of their values.</summary>
internal sealed class MetadataStep(BatchOptions options) : ITelemetryStep
{
    private readonly Lock _gate = new();
    // hashes of the header value combinations seen so far; the values can be long
    private readonly HashSet<ulong> _seen = [];

    public int Apply(OtlpSignal signal, OtlpMessage request, StepFaults faults) => 0;

    public int Apply(TelemetryBatch batch, StepFaults faults)
    {
        if (batch.Metadata is not { Headers.Count: > 0 } whole) return 0;
        var kept = batch.Metadata = whole.Keep(options.MetadataKeys);
        if (kept.Headers.Count == 0 || options.MetadataCardinalityMax <= 0 || TryAdmit(kept)) return 0;

        kept.Refuse($"the headers {string.Join(", ", options.MetadataKeys)} have more than "
            + $"{options.MetadataCardinalityMax} combinations of values: raise metadata_cardinality_limit");
        var removed = batch.Count;
        batch.Open().Clear(ExportRequest.ResourcesField);
        return removed;
    }

    private bool TryAdmit(RequestMetadata request)
    {
        var combination = Fnv1a.Start;
        foreach (var name in options.MetadataKeys)
            combination = Fnv1a.Add(Fnv1a.Add(combination, request.Headers.GetValueOrDefault(name, "")), 0UL);
        lock (_gate)
        {
            return _seen.Contains(combination)
                || (_seen.Count < options.MetadataCardinalityMax && _seen.Add(combination));
        }
    }
}

using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Weir.Protocol.Checksums;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Ottl;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>The method by which the probabilistic sampler selects traces.</summary>
public enum SamplingMode
{
    /// <summary>Samples by the random part of the trace id.</summary>
    Proportional,

    /// <summary>Samples by the random part of the trace id, in the same way as <see cref="Proportional"/>.</summary>
    Equalizing,

    /// <summary>Samples by a hash of the trace id or of an attribute.</summary>
    HashSeed,
}

/// <summary>The part of a log record by which it is sampled.</summary>
public enum SampledAttribute
{
    [Spelling("traceID")] TraceId,
    Record,
}

/// <summary><c>otelcol.processor.probabilistic_sampler</c> keeps a share of traces and log records.</summary>
[Component("otelcol.processor.probabilistic_sampler", Exports = typeof(TelemetryExports))]
public sealed record SamplerOptions : IProcessorOptions, IValidated
{
    /// <summary>Percentage to keep. 100 or more keeps everything.</summary>
    [Argument("sampling_percentage")]
    [Range(Min = "0")]
    public double Percentage { get; init; }

    /// <summary>Defaults to <c>proportional</c>, or to <c>hash_seed</c> if a seed is set.</summary>
    [EmptyIsDefault]
    [Argument("mode")]
    public SamplingMode? Mode { get; init; }

    /// <summary>Nodes with the same seed keep the same traces.</summary>
    [Argument("hash_seed")]
    public uint HashSeed { get; init; }

    /// <summary>Whether log records are sampled by trace ID or by <c>from_attribute</c>.</summary>
    [Argument("attribute_source")]
    public SampledAttribute AttributeSource { get; init; }

    /// <summary>Log attribute whose value is hashed to sample a record that has no trace ID. If <c>attribute_source</c>
    /// is <c>record</c>, it is used for all log records.</summary>
    [Argument("from_attribute")]
    public string FromAttribute { get; init; } = "";

    /// <summary>Log attribute whose numeric value overrides the percentage for its record. Spans always use the
    /// attribute <c>sampling.priority</c> instead: 0 drops the span, and a higher value keeps it.</summary>
    [Argument("sampling_priority")]
    public string PriorityAttribute { get; init; } = "";

    /// <summary>Whether to drop records that have no trace ID or attribute to sample by.</summary>
    [Argument("fail_closed")]
    public bool FailsClosed { get; init; } = true;

    /// <summary>Accepted for compatibility: Weir does not round the sampling percentage to a number of
    /// digits.</summary>
    [Argument("sampling_precision")]
    public int Precision { get; init; } = 4;

    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    public ITelemetryStep CreateStep() => new SamplerStep(this);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (AttributeSource == SampledAttribute.Record && FromAttribute.Length == 0)
            problems.AddUnusable("from_attribute", "it is missing, so only fail_closed decides which records are kept");
    }
}

/// <summary>Keeps a share of traces and log records; those of one trace are kept or dropped together.</summary>
internal sealed class SamplerStep(SamplerOptions options) : ITelemetryStep
{
    private const int RandomBytes = 7; // the number of random bytes at the end of a trace id
    private const double RandomValues = 1L << (RandomBytes * 8);
    private const int HashBuckets = 0x4000;
    private const string SpanPriority = "sampling.priority";

    public int Apply(OtlpSignal signal, OtlpMessage request, StepFaults faults)
    {
        if (signal == OtlpSignal.Metrics) return 0;
        var context = signal == OtlpSignal.Logs ? OttlContext.Log : OttlContext.Span;
        var (id, attributes) = (OttlField.Find(context, "trace_id")!, OttlField.Find(context, "attributes")!);
        return new OttlWalk(signal).RemoveAll(request, context, record =>
        {
            var own = attributes.AttributesOf(record, context);
            var trace = id.Get(record, context) as byte[];
            if (!trace.AsSpan().ContainsAnyExcept((byte)0)) trace = null;
            return !(signal == OtlpSignal.Logs ? KeepsLog(trace, own) : KeepsSpan(trace, own));
        });
    }

    private static double? NumberOf(object? value) => value switch
    {
        long number => number,
        double number => number,
        _ => null,
    };

    private bool KeepsSpan(byte[]? trace, OtlpAttributes attributes)
    {
        var given = attributes.Get(SpanPriority);
        var priority = given is string text
            && double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var parsed)
            ? parsed
            : NumberOf(given);
        if (priority >= 0) return priority > 0;
        return trace is null ? KeepsUnknown() : KeepsTrace(trace, options.Percentage);
    }

    private bool KeepsLog(byte[]? trace, OtlpAttributes attributes)
    {
        var priority =
            options.PriorityAttribute.Length > 0 ? NumberOf(attributes.Get(options.PriorityAttribute)) : null;
        var percentage = priority ?? options.Percentage;
        if (trace is not null && options.AttributeSource == SampledAttribute.TraceId)
            return KeepsTrace(trace, percentage);
        if (options.FromAttribute.Length > 0 && attributes.Get(options.FromAttribute) is { } value)
            return KeepsHashed(value as byte[] ?? Encoding.UTF8.GetBytes(OttlText.Of(value)), percentage);
        return priority is null ? KeepsUnknown() : priority > 0;
    }

    /// <summary>Decides about a record that has no trace id or attribute to sample by.</summary>
    private bool KeepsUnknown() => options.Percentage >= 100 || !options.FailsClosed;

    private bool KeepsTrace(byte[] trace, double percentage)
    {
        if (options.Mode == SamplingMode.HashSeed || (options.Mode is null && options.HashSeed != 0))
            return KeepsHashed(trace, percentage);
        if (trace.Length < sizeof(ulong)) return KeepsUnknown();
        var random = BinaryPrimitives.ReadUInt64BigEndian(trace.AsSpan(trace.Length - sizeof(ulong)))
            & ((1UL << (RandomBytes * 8)) - 1);
        return random >= (1 - percentage / 100) * RandomValues;
    }

    // The threshold is rounded down to whole buckets, as in the OpenTelemetry Collector.
    private bool KeepsHashed(byte[] source, double percentage) =>
        (HashOf(source) & (HashBuckets - 1)) < Math.Floor(percentage / 100 * HashBuckets);

    /// <summary>Computes FNV-1a of the seed and the source, as the OpenTelemetry Collector does, so that all samplers
    /// with the same seed agree.</summary>
    private uint HashOf(ReadOnlySpan<byte> source)
    {
        Span<byte> seed = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(seed, options.HashSeed);
        return Fnv1a.Add32(Fnv1a.Add32(Fnv1a.Start32, seed), source);
    }
}

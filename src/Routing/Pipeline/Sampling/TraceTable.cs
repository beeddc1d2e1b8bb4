using System.Buffers.Binary;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Sampling;

/// <summary>Tracks the traces whose spans have arrived, and the sampling decision for each.</summary>
/// <remarks>Thread-safe. A trace takes a few hundred bytes, regardless of its spans.</remarks>
public sealed class TraceTable(TimeProvider time)
{
    private const int ResourcesField = 1; // the field number of a request's resources
    private const int ScopesField = 2; // the field number of a resource's scopes
    private const int SpansField = 2; // the field number of a scope's spans
    private const int TraceIdField = 1; // this and the next are field numbers of an OTLP span
    private const int ParentField = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<UInt128, Trace> _traces = [];
    // undecided traces, oldest first; decided ones are removed when they reach the front
    private readonly Queue<Trace> _undecided = new();
    private readonly Queue<Trace> _kept = new(); // the sampled traces, oldest first
    private readonly Queue<Trace> _dropped = new();
    private int _undecidedCount;

    /// <summary>Adds the spans of a received request to the summaries of their traces.</summary>
    public void See(OtlpMessage request, SamplingPlan plan)
    {
        lock (_gate)
        {
            foreach (var record in SpansOf(request)) Add(record, plan);
            while (_undecidedCount > plan.Options.TracesMax && _undecided.TryDequeue(out var oldest))
                if (oldest.Summary is not null) Decide(oldest);
        }
    }

    /// <summary>Returns how long it is until all traces of a request are due for a decision.</summary>
    public TimeSpan UntilDecided(OtlpMessage request)
    {
        var longest = TimeSpan.Zero;
        lock (_gate)
        {
            foreach (var record in SpansOf(request))
            {
                if (_traces.TryGetValue(IdOf(record.Item), out var trace) && trace.Summary is not null
                    && RestOf(trace) is var rest && rest > longest) longest = rest;
            }
        }

        return longest;
    }

    /// <summary>Removes the spans of traces that are not sampled. Traces that are still undecided are decided
    /// now.</summary>
    /// <param name="plan">The plan for traces that are no longer in the table. They are decided from this request
    /// alone.</param>
    /// <returns>The number of spans that were removed.</returns>
    public int RemoveDropped(OtlpMessage request, SamplingPlan plan)
    {
        lock (_gate)
        {
            var kept = FindKept(request, plan);
            return new OttlWalk(OtlpSignal.Traces).RemoveAll(
                request, OttlContext.Span, record => !kept.Contains(IdOf(record.Item)));
        }
    }

    private static IEnumerable<OttlRecord> SpansOf(OtlpMessage request)
    {
        var record = new OttlRecord();
        foreach (var resource in request.Messages(ResourcesField))
        {
            record.ResourceRecords = resource;
            foreach (var scope in resource.Messages(ScopesField))
            {
                record.ScopeRecords = scope;
                foreach (var span in scope.Messages(SpansField))
                {
                    record.Item = span;
                    yield return record;
                }
            }
        }
    }

    private static UInt128 IdOf(OtlpMessage span)
    {
        var id = span.Bytes(TraceIdField).Span;
        return id.Length == 16 ? BinaryPrimitives.ReadUInt128BigEndian(id) : 0;
    }

    private void Add(OttlRecord record, SamplingPlan plan)
    {
        var id = IdOf(record.Item);
        if (!_traces.TryGetValue(id, out var trace))
        {
            _traces[id] = trace = new Trace(plan, id) { SeenAt = time.GetTimestamp() };
            _undecided.Enqueue(trace);
            _undecidedCount++;
        }

        if (trace.Summary is not { } summary) return; // a late span: its trace is already decided
        if (record.Item.Bytes(ParentField).IsEmpty) trace.RootSeenAt ??= time.GetTimestamp();
        trace.Plan.Add(record, summary);
    }

    private TimeSpan RestOf(Trace trace)
    {
        var options = trace.Plan.Options;
        var rest = options.DecisionWait - time.GetElapsedTime(trace.SeenAt);
        if (options.RootWait == TimeSpan.Zero || trace.RootSeenAt is not { } rootSeenAt) return rest;
        var afterRoot = options.RootWait - time.GetElapsedTime(rootSeenAt);
        return afterRoot < rest ? afterRoot : rest;
    }

    private HashSet<UInt128> FindKept(OtlpMessage request, SamplingPlan plan)
    {
        var found = new Dictionary<UInt128, Trace>();
        foreach (var record in SpansOf(request))
        {
            var id = IdOf(record.Item);
            if (!found.TryGetValue(id, out var trace))
                found[id] = trace = _traces.GetValueOrDefault(id) ?? new Trace(plan, id) { IsForgotten = true };
            if (trace.IsForgotten) plan.Add(record, trace.Summary!);
        }

        foreach (var trace in found.Values)
            if (trace.Summary is not null) Decide(trace);
        return [.. found.Values.Where(trace => trace.IsKept).Select(trace => trace.Id)];
    }

    private void Decide(Trace trace)
    {
        trace.IsKept = trace.Plan.Decide(trace.Summary!);
        trace.Summary = null;
        if (trace.IsForgotten) _traces[trace.Id] = trace;
        else _undecidedCount--;
        trace.IsForgotten = false;
        while (_undecided.TryPeek(out var first) && first.Summary is null) _undecided.Dequeue();
        var (decided, most) = trace.IsKept
            ? (_kept, trace.Plan.Options.KeptMax) : (_dropped, trace.Plan.Options.DroppedMax);
        decided.Enqueue(trace);
        while (decided.Count > most) _traces.Remove(decided.Dequeue().Id);
    }

    private sealed class Trace(SamplingPlan plan, UInt128 id)
    {
        public UInt128 Id => id;

        /// <summary>The plan that decides about the trace, even after a reload.</summary>
        public SamplingPlan Plan => plan;

        /// <summary>Null once the trace is decided.</summary>
        public TraceSummary? Summary { get; set; } = new(id);

        /// <summary>When the first span arrived, from <see cref="TimeProvider.GetTimestamp"/>.</summary>
        public long SeenAt { get; init; }

        public long? RootSeenAt { get; set; }

        /// <summary>Whether the trace was no longer in the table when its spans were read from the spool.</summary>
        public bool IsForgotten { get; set; }

        public bool IsKept { get; set; }
    }
}

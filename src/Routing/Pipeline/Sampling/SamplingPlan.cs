using System.Buffers.Binary;
using System.Text;
using Weir.Protocol.Checksums;
using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Sampling;

/// <summary>The compiled policies of an <c>otelcol.processor.tail_sampling</c>. They collect facts from spans, and
/// decide which traces are kept.</summary>
/// <remarks>Not thread-safe.</remarks>
public sealed class SamplingPlan
{
    /// <summary>The maximum number of span conditions, because each needs a bit of
    /// <see cref="TraceSummary.Met"/>.</summary>
    internal const int ConditionsMax = 64;

    private const int StartField = 7; // this and the next are field numbers of an OTLP span
    private const int EndField = 8;
    // the OpenTelemetry Collector's default, so that both sample the same traces
    private const string DefaultSalt = "default-hash-seed";

    private readonly TimeProvider _time;
    private readonly List<Predicate<OttlRecord>> _conditions = [];
    private readonly TracePolicy[] _policies;

    public SamplingPlan(TailSamplingOptions options, TimeProvider time)
    {
        (Options, _time) = (options, time);
        // Drop policies come first, so that sample_on_first_match does not skip them.
        _policies = [.. options.Policies.OrderBy(policy => policy.Kind != TracePolicyKind.Drop).Select(Compile)];
    }

    internal TailSamplingOptions Options { get; }

    /// <summary>Counts the policies that test individual spans.</summary>
    internal static int CountConditions(TailSamplingOptions options)
    {
        return options.Policies.Sum(Count);

        static int Count(SubPolicyOptions policy) =>
            (SpanConditions.Kinds.Contains(policy.Kind) ? 1 : 0) + policy.Parts.Sum(Count);
    }

    /// <summary>Adds a span to the summary of its trace.</summary>
    internal void Add(OttlRecord record, TraceSummary trace)
    {
        var span = record.Item;
        trace.Spans++;
        trace.Bytes += span.Settle(out _);
        trace.Start = Math.Min(trace.Start, (long)span.Number(StartField));
        trace.End = Math.Max(trace.End, (long)span.Number(EndField));
        for (var i = 0; i < _conditions.Count; i++)
        {
            var bit = 1UL << i;
            if ((trace.Met & bit) == 0 && _conditions[i](record)) trace.Met |= bit;
        }
    }

    /// <returns>Whether the trace is kept.</returns>
    internal bool Decide(TraceSummary trace)
    {
        if (Options.TraceBytesMax > 0 && trace.Bytes > Options.TraceBytesMax) return false;
        var (isWanted, isRefused, isLeft) = (false, false, false);
        foreach (var policy in _policies)
        {
            switch (policy(trace))
            {
                case TraceVote.Drop or TraceVote.InvertedNo: return false;
                case TraceVote.Yes when Options.TakesFirstMatch: return true;
                case TraceVote.Yes: isWanted = true; break;
                case TraceVote.InvertedYes: isLeft = true; break;
                default: isRefused = true; break;
            }
        }

        return isWanted || (isLeft && !isRefused);
    }

    private static bool IsYes(TraceVote vote) => vote is TraceVote.Yes or TraceVote.InvertedYes;

    private static TraceVote Vote(bool isWanted) => isWanted ? TraceVote.Yes : TraceVote.No;

    private TracePolicy Compile(SubPolicyOptions policy)
    {
        if (SpanConditions.Of(policy) is { } condition) return OfSpans(policy, condition);
        switch (policy.Arguments)
        {
            case LatencyPolicyOptions latency: return trace => Vote(IsSlow(trace, latency));
            case SpanCountOptions count:
                return trace => Vote(trace.Spans >= count.Min && (count.Max == 0 || trace.Spans <= count.Max));
            case ProbabilisticPolicyOptions share: return OfShare(share);
            case RateLimitingOptions rate:
                var spans = new RateBudget(rate.SpansPerSecond, rate.Burst, _time);
                return trace => Vote(spans.TryTake(trace.Spans));
            case BytesLimitingOptions rate:
                var bytes = new RateBudget(rate.BytesPerSecond, rate.Burst, _time);
                return trace => Vote(bytes.TryTake(trace.Bytes));
            case AndPolicyOptions and: return OfAll(and.Policies, TraceVote.Yes);
            case DropPolicyOptions drop: return OfAll(drop.Policies, TraceVote.Drop);
            case NotPolicyOptions not:
                var inner = Compile(not.Policy);
                return trace => Vote(!IsYes(inner(trace)));
            case CompositePolicyOptions composite: return OfParts(composite);
            default: return static _ => TraceVote.Yes; // always_sample
        }
    }

    private TracePolicy OfSpans(SubPolicyOptions policy, Predicate<OttlRecord> condition)
    {
        var bit = 1UL << _conditions.Count;
        _conditions.Add(condition);
        var isInverted = policy.Arguments is NumericAttributeOptions { IsInverted: true }
            or StringAttributeOptions { IsInverted: true } or BooleanAttributeOptions { IsInverted: true };
        return isInverted
            ? trace => (trace.Met & bit) != 0 ? TraceVote.InvertedNo : TraceVote.InvertedYes
            : trace => Vote((trace.Met & bit) != 0);
    }

    private TracePolicy OfAll(IReadOnlyList<SubPolicyOptions> policies, TraceVote vote)
    {
        TracePolicy[] parts = [.. policies.Select(Compile)];
        return trace => Array.TrueForAll(parts, part => IsYes(part(trace))) ? vote : TraceVote.No;
    }

    /// <summary>Compiles a <c>composite</c> policy. The first sub-policy that matches a trace decides, within its share
    /// of the rate.</summary>
    private TracePolicy OfParts(CompositePolicyOptions composite)
    {
        var defined = composite.Policies.Select(policy => policy.Name).ToList();
        var names = composite.Order.Where(defined.Contains).Union(defined, StringComparer.Ordinal);
        (TracePolicy Policy, RateBudget Budget)[] parts = [.. names.Select(name =>
        {
            var allocation = composite.Allocations.FirstOrDefault(one => one.Policy == name);
            var rate = allocation is null or { Percent: 0 }
                ? composite.SpansPerSecond / Math.Max(composite.Policies.Count, 1)
                : composite.SpansPerSecond * allocation.Percent / 100;
            return (Compile(composite.Policies.First(one => one.Name == name)), new RateBudget(rate, rate, _time));
        })];
        return trace =>
        {
            foreach (var (policy, budget) in parts)
                if (IsYes(policy(trace))) return Vote(budget.TryTake(trace.Spans));
            return TraceVote.No;
        };
    }

    private static bool IsSlow(TraceSummary trace, LatencyPolicyOptions latency)
    {
        var milliseconds = (trace.End - trace.Start) / UnixNanoseconds.PerMillisecond;
        return latency.MillisecondsMax == 0 ? milliseconds >= latency.MillisecondsMin
            : milliseconds > latency.MillisecondsMin && milliseconds <= latency.MillisecondsMax;
    }

    private static TracePolicy OfShare(ProbabilisticPolicyOptions share)
    {
        if (share.Percentage >= 100) return static _ => TraceVote.Yes;
        var salt = Encoding.UTF8.GetBytes(share.Salt.Length > 0 ? share.Salt : DefaultSalt);
        var last = (ulong)(Math.Max(share.Percentage, 0) / 100 * ulong.MaxValue);
        return trace => Vote(last > 0 && HashOf(salt, trace.Id) <= last);
    }

    /// <summary>Computes the 64-bit FNV-1a of the salt and the trace id.</summary>
    private static ulong HashOf(byte[] salt, UInt128 id)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, id);
        return Fnv1a.Add(Fnv1a.Add(Fnv1a.Start, salt), bytes);
    }
}

using System.Buffers.Binary;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Sampling;

namespace Weir.Routing.Tests.Pipeline.Sampling;

/// <summary>Which traces <c>otelcol.processor.tail_sampling</c> keeps.</summary>
public sealed class TailSamplingTests
{
    private const long Start = 1_700_000_000_000_000_000;
    private const long Millisecond = 1_000_000;

    private static readonly TracePolicyOptions All = new() { Name = "all", Kind = TracePolicyKind.AlwaysSample };

    private readonly ManualTime _time = new();
    private readonly TraceTable _traces;

    public TailSamplingTests() => _traces = new TraceTable(_time);

    /// <summary>Each with whether it wants a trace of 100 ms with two spans, one of which failed.</summary>
    private static IEnumerable<(TracePolicyOptions Policy, bool IsWanted)> Policies =>
    [
        (All, true),
        (OfKind(TracePolicyKind.TraceFlags), true),
        (OfKind(TracePolicyKind.Latency) with { Latency = new() { MillisecondsMin = 100 } }, true),
        (OfKind(TracePolicyKind.Latency) with { Latency = new() { MillisecondsMin = 101 } }, false),
        (OfKind(TracePolicyKind.Latency) with
        {
            Latency = new() { MillisecondsMin = 10, MillisecondsMax = 99 },
        }, false),
        (OfKind(TracePolicyKind.NumericAttribute) with
        {
            NumericAttribute = new() { Key = "n", Min = 5, Max = 6 },
        }, true),
        (OfKind(TracePolicyKind.NumericAttribute) with
        {
            NumericAttribute = new() { Key = "n", Min = 6, Max = 7 },
        }, false),
        (OfKind(TracePolicyKind.StringAttribute) with
        {
            StringAttribute = new() { Key = "service.name", Values = ["shop"] },
        }, true),
        (OfKind(TracePolicyKind.StringAttribute) with
        {
            StringAttribute = new() { Key = "service.name", Values = ["sho"] },
        }, false),
        (OfKind(TracePolicyKind.StringAttribute) with
        {
            StringAttribute = new() { Key = "service.name", Values = ["^sh"], ArePatterns = true },
        }, true),
        (OfKind(TracePolicyKind.BooleanAttribute) with { BooleanAttribute = new() { Key = "b", Value = true } }, true),
        (OfKind(TracePolicyKind.BooleanAttribute) with { BooleanAttribute = new() { Key = "b" } }, false),
        (OfKind(TracePolicyKind.StatusCode) with { StatusCode = new() { Codes = ["ERROR"] } }, true),
        (OfKind(TracePolicyKind.StatusCode) with { StatusCode = new() { Codes = ["OK"] } }, false),
        (OfKind(TracePolicyKind.SpanCount) with { SpanCount = new() { Min = 2 } }, true),
        (OfKind(TracePolicyKind.SpanCount) with { SpanCount = new() { Min = 1, Max = 1 } }, false),
        (OfKind(TracePolicyKind.TraceState) with { TraceState = new() { Key = "k", Values = ["v"] } }, true),
        (OfKind(TracePolicyKind.TraceState) with { TraceState = new() { Key = "k", Values = ["w"] } }, false),
        (OfKind(TracePolicyKind.OttlCondition) with
        {
            OttlCondition = new() { OfSpans = ["attributes[\"n\"] == 5"] },
        }, true),
        (OfKind(TracePolicyKind.OttlCondition) with { OttlCondition = new() { OfEvents = ["name == \"x\""] } }, false),
        (OfKind(TracePolicyKind.OttlCondition) with
        {
            OttlCondition = new() { OfEvents = ["name == \"boom\""] },
        }, true),
        (OfKind(TracePolicyKind.Probabilistic) with { Probabilistic = new() { Percentage = 100 } }, true),
        (OfKind(TracePolicyKind.Probabilistic) with { Probabilistic = new() { Percentage = 0 } }, false),
        (OfKind(TracePolicyKind.RateLimiting) with { RateLimiting = new() { SpansPerSecond = 1 } }, true),
        (OfKind(TracePolicyKind.RateLimiting) with
        {
            RateLimiting = new() { SpansPerSecond = 1, Burst = 1 },
        }, false),
        (OfKind(TracePolicyKind.BytesLimiting) with { BytesLimiting = new() { BytesPerSecond = 5 } }, false),
        (OfKind(TracePolicyKind.Not) with { Not = new() { Policy = All } }, false),
        (OfKind(TracePolicyKind.And) with { And = new() { Policies = [All, Failed("OK")] } }, false),
        (OfKind(TracePolicyKind.And) with { And = new() { Policies = [All, Failed("ERROR")] } }, true),
        (OfKind(TracePolicyKind.Composite) with { Composite = Composite(4) }, true),
        (OfKind(TracePolicyKind.Composite) with { Composite = Composite(3) }, false),
    ];

    [Fact]
    public void A_policy_wants_what_its_arguments_say()
    {
        var expected = Policies.Select(one => $"{one.Policy.Arguments}: {one.IsWanted}");

        var actual = Policies.Select((one, at) =>
            $"{one.Policy.Arguments}: {IsKept(new TailSamplingOptions { Policies = [one.Policy] }, (ulong)at + 1)}");

        Assert.Equal(expected, actual);
    }

    [Fact]
    public void One_that_wants_a_trace_is_enough_unless_another_drops_it()
    {
        var drop = OfKind(TracePolicyKind.Drop) with { Drop = new() { Policies = [Failed("ERROR")] } };
        var others = OfKind(TracePolicyKind.StringAttribute) with
        {
            StringAttribute = new() { Key = "service.name", Values = ["shop"], IsInverted = true },
        };
        var rest = others with
        {
            StringAttribute = new() { Key = "service.name", Values = ["x"], IsInverted = true },
        };
        TracePolicyOptions none = OfKind(TracePolicyKind.SpanCount) with { SpanCount = new() { Min = 9 } };
        TracePolicyOptions[][] sets = [[none, All], [none], [All, drop], [All, others], [rest], [rest, none]];

        var kept = sets.Select((policies, at) =>
            IsKept(new TailSamplingOptions { Policies = policies }, (ulong)at + 1)).ToList();
        var first = IsKept(new TailSamplingOptions { Policies = [All, others], TakesFirstMatch = true }, 99);

        Assert.Equal([true, false, false, false, true, false], kept);
        Assert.True(first);
    }

    [Fact]
    public void A_trace_is_decided_by_all_its_spans_when_its_time_is_over()
    {
        var plan = PlanOf(new TailSamplingOptions { Policies = [Failed("ERROR")] });
        var (first, second) = (Request(Span(1)), Request(Span(1, status: 2)));
        _traces.See(first, plan);
        _time.Advance(TimeSpan.FromSeconds(10));
        _traces.See(second, plan);

        var rest = _traces.UntilDecided(first);
        _time.Advance(rest);

        Assert.Equal(TimeSpan.FromSeconds(20), rest);
        Assert.Equal(TimeSpan.Zero, _traces.UntilDecided(first));
        Assert.Equal(0, _traces.RemoveDropped(first, plan));
        var late = Request(Span(1));
        Assert.Equal(TimeSpan.Zero, _traces.UntilDecided(late));
        Assert.Equal(0, _traces.RemoveDropped(late, plan));
    }

    [Fact]
    public void The_root_span_can_shorten_the_wait()
    {
        var plan = PlanOf(new TailSamplingOptions { Policies = [All], RootWait = TimeSpan.FromSeconds(2) });
        var (child, root) = (Request(Span(1, parent: 7)), Request(Span(1)));
        _traces.See(child, plan);
        var before = _traces.UntilDecided(child);

        _traces.See(root, plan);

        Assert.Equal(TimeSpan.FromSeconds(30), before);
        Assert.Equal(TimeSpan.FromSeconds(2), _traces.UntilDecided(child));
    }

    [Fact]
    public void Too_many_traces_are_decided_early_and_too_old_decisions_forgotten()
    {
        var plan = PlanOf(new TailSamplingOptions { Policies = [Failed("ERROR")], TracesMax = 2 });
        var requests = Enumerable.Range(1, 6).Select(id => Request(Span((ulong)id))).ToList();

        foreach (var request in requests) _traces.See(request, plan);

        // Of the first two nothing is known any more: they are decided by their request alone.
        Assert.Equal(
            [0, 0, 0, 0, 30, 30], requests.Select(request => (int)_traces.UntilDecided(request).TotalSeconds));
        Assert.All(requests, request => Assert.Equal(1, _traces.RemoveDropped(request, plan)));
        var many = Request([.. Enumerable.Range(10, 9).Select(id => Span((ulong)id, status: id % 3))]);
        Assert.Equal(6, _traces.RemoveDropped(many, plan));
    }

    [Fact]
    public void A_share_of_traces_is_the_same_on_all_nodes()
    {
        var options = new TailSamplingOptions
        {
            Policies = [OfKind(TracePolicyKind.Probabilistic) with { Probabilistic = new() { Percentage = 25 } }],
        };

        var kept = Enumerable.Range(1, 4000).Count(id => IsKept(options, (ulong)id * 0x9E3779B97F4A7C15));

        Assert.InRange(kept, 900, 1100);
    }

    [Fact]
    public void A_policy_without_its_block_and_one_that_cannot_stand_there_are_refused()
    {
        SubPolicyOptions[] policies =
            [OfKind(TracePolicyKind.Latency), new() { Kind = TracePolicyKind.And }, OfKind(TracePolicyKind.TraceFlags)];

        var faults = policies.Select(policy =>
        {
            var problems = new OptionProblems();
            policy.Validate(problems);
            return problems.Items.Count;
        });

        Assert.Equal([1, 1, 0], faults);
    }

    private static TracePolicyOptions OfKind(TracePolicyKind kind) => new() { Name = "p", Kind = kind };

    private static TracePolicyOptions Failed(string status) =>
        OfKind(TracePolicyKind.StatusCode) with { StatusCode = new() { Codes = [status] } };

    /// <summary>The first policy wants nothing; the second has half of the rate.</summary>
    private static CompositePolicyOptions Composite(long rate) => new()
    {
        SpansPerSecond = rate,
        Order = ["ok", "all"],
        Policies =
        [
            new CompositePartOptions
            {
                Name = "ok", Kind = TracePolicyKind.StatusCode, StatusCode = new() { Codes = ["OK"] },
            },
            new CompositePartOptions { Name = "all" },
        ],
        Allocations = [new RateAllocationOptions { Policy = "all", Percent = 50 }],
    };

    private static OtlpMessage Span(ulong trace, int status = 0, ulong parent = 0)
    {
        var span = new OtlpMessage();
        var id = new byte[16];
        BinaryPrimitives.WriteUInt64BigEndian(id.AsSpan(8), trace);
        span.SetBytes(1, id);
        if (parent > 0) span.SetBytes(4, BitConverter.GetBytes(parent));
        span.SetFixed64(7, (ulong)Start);
        span.SetFixed64(8, (ulong)(Start + 10 * Millisecond));
        if (status > 0) span.GetOrAdd(15).SetVarint(3, (ulong)status);
        return span;
    }

    private static OtlpMessage Request(params OtlpMessage[] spans)
    {
        var request = new OtlpMessage();
        var records = request.Add(1);
        new OtlpAttributes(records.GetOrAdd(1), 1).Set("service.name", "shop");
        var scope = records.Add(2);
        foreach (var span in spans) scope.Add(2, span);
        return request;
    }

    private SamplingPlan PlanOf(TailSamplingOptions options) => new(options, _time);

    private bool IsKept(TailSamplingOptions options, ulong trace)
    {
        var failed = Span(trace, status: 2);
        failed.SetFixed64(8, (ulong)(Start + 100 * Millisecond));
        failed.SetText(3, "a=b, k=v");
        failed.SetFixed32(16, 1);
        failed.Add(11).SetText(2, "boom");
        var attributes = new OtlpAttributes(failed, 9);
        attributes.Set("n", 5L);
        attributes.Set("b", true);
        var request = Request(Span(trace), failed);
        var traces = new TraceTable(_time);
        var plan = PlanOf(options);
        traces.See(request, plan);
        return traces.RemoveDropped(request, plan) == 0;
    }
}

using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Sampling;
using Weir.Support;

namespace Weir.Node.Tests.Collect.OpenTelemetry.Sampling;

/// <summary>What the arguments of <c>otelcol.processor.tail_sampling</c> decide.</summary>
public sealed class PolicyArgumentTests
{
    private const string All = "policy { name = 'all'; type = 'always_sample' }";
    private const string Failed = "type = 'status_code'; status_code { status_codes = ['ERROR'] }";
    private const string Errors = "policy { name = 'errors'; " + Failed + " }";

    private const string Parts = "composite_sub_policy { name = 'a'; type = 'always_sample' }; "
        + "composite_sub_policy { name = 'b'; " + Failed + " }";

    private readonly ManualTime _time = new();
    private readonly TraceTable _traces;

    public PolicyArgumentTests() => _traces = new TraceTable(_time);

    // The trace has two spans and takes 100 ms. Three equal ones come at once.
    [Theory]
    [InlineData("latency { threshold_ms = 100 }", 3)]
    [InlineData("latency { threshold_ms = 101 }", 0)]
    [InlineData("latency { threshold_ms = 10; upper_threshold_ms = 99 }", 0)]
    [InlineData("numeric_attribute { key = 'n'; min_value = 5; max_value = 5 }", 3)]
    [InlineData("numeric_attribute { key = 'n'; min_value = 6; max_value = 9 }", 0)]
    [InlineData("numeric_attribute { key = 'n'; min_value = 6; max_value = 9; invert_match = true }", 3)]
    [InlineData("string_attribute { key = 'service.name'; values = ['shop'] }", 3)]
    [InlineData("string_attribute { key = 'service.name'; values = ['^sh'] }", 0)]
    [InlineData("string_attribute { key = 'service.name'; values = ['^sh']; enabled_regex_matching = true }", 3)]
    [InlineData("string_attribute { key = 'service.name'; values = ['shop']; invert_match = true }", 0)]
    [InlineData("boolean_attribute { key = 'b'; value = true }", 3)]
    [InlineData("boolean_attribute { key = 'b'; value = true; invert_match = true }", 0)]
    [InlineData("status_code { status_codes = ['ERROR'] }", 3)]
    [InlineData("status_code { status_codes = ['OK'] }", 0)]
    [InlineData("span_count { min_spans = 3 }", 0)]
    [InlineData("span_count { min_spans = 1; max_spans = 1 }", 0)]
    [InlineData("span_count { min_spans = 2; max_spans = 2 }", 3)]
    [InlineData("trace_state { key = 'k'; values = ['v'] }", 3)]
    [InlineData("trace_state { key = 'k'; values = ['w'] }", 0)]
    [InlineData("ottl_condition { error_mode = 'ignore'; span = [`name == 'root'`] }", 3)]
    [InlineData("ottl_condition { error_mode = 'ignore'; spanevent = [`name == 'boom'`] }", 3)]
    [InlineData("ottl_condition { error_mode = 'ignore'; spanevent = [`name == 'root'`] }", 0)]
    [InlineData("ottl_condition { error_mode = 'ignore'; spanevent = [`event_index == 1 and name == 'end'`] }", 3)]
    [InlineData("ottl_condition { error_mode = 'ignore'; spanevent = [`event_index == 0 and name == 'end'`] }", 0)]
    [InlineData("rate_limiting { spans_per_second = 2 }", 2)]
    [InlineData("rate_limiting { spans_per_second = 2; burst_capacity = 2 }", 1)]
    [InlineData("bytes_limiting { bytes_per_second = 1000 }", 3)]
    [InlineData("bytes_limiting { bytes_per_second = 1000; burst_capacity = 10 }", 0)]
    [InlineData("not { not_sub_policy { name = 'a'; " + Failed + " } }", 0)]
    [InlineData("and { and_sub_policy { name = 'a'; " + Failed + " } }", 3)]
    [InlineData("composite { max_total_spans_per_second = 8; policy_order = ['a', 'b']; " + Parts + " }", 2)]
    [InlineData("composite { max_total_spans_per_second = 8; policy_order = []; " + Parts + " }", 2)]
    [InlineData("composite { max_total_spans_per_second = 8; policy_order = ['b', 'a']; "
        + "rate_allocation { policy = 'b'; percent = 25 }; " + Parts + " }", 1)]
    [InlineData("composite { max_total_spans_per_second = 8; policy_order = ['b', 'a']; "
        + "rate_allocation { policy = 'b'; percent = 0 }; " + Parts + " }", 2)]
    public void A_policy_keeps_what_its_block_says(string block, int kept)
    {
        var plan = PlanOf($"policy {{ name = 'p'; type = '{block.Split(' ')[0]}'; {block} }}");

        Assert.Equal(kept, Enumerable.Range(1, 3).Count(id => IsKept(plan, id)));
    }

    // The traces whose FNV-1a of salt and id, in 64 bits, is in the lower half.
    [Theory]
    [InlineData("probabilistic { sampling_percentage = 50 }", "2 3 5 6 8 9 10 12")]
    [InlineData("probabilistic { sampling_percentage = 50; hash_salt = 'x' }", "1 4 5 7 8 10 11")]
    public void Each_salt_keeps_other_traces(string block, string kept)
    {
        var plan = PlanOf($"policy {{ name = 'p'; type = 'probabilistic'; {block} }}");

        Assert.Equal(kept, string.Join(' ', Enumerable.Range(1, 12).Where(id => IsKept(plan, id))));
    }

    [Theory]
    [InlineData("", "drop { drop_sub_policy { name = 'a'; " + Failed + " } }", false)]
    [InlineData("sample_on_first_match = true", "drop { drop_sub_policy { name = 'a'; " + Failed + " } }", false)]
    [InlineData("", "boolean_attribute { key = 'b'; value = true; invert_match = true }", false)]
    [InlineData(
        "sample_on_first_match = true", "boolean_attribute { key = 'b'; value = true; invert_match = true }", true)]
    [InlineData("maximum_trace_size_bytes = 10", "span_count { min_spans = 1 }", false)]
    [InlineData("maximum_trace_size_bytes = 1000", "span_count { min_spans = 1 }", true)]
    public void What_one_policy_wants_may_still_be_dropped(string arguments, string block, bool isKept)
    {
        var plan = PlanOf($"{arguments}; {All}; policy {{ name = 'p'; type = '{block.Split(' ')[0]}'; {block} }}");

        Assert.Equal(isKept, IsKept(plan, 1));
    }

    [Theory]
    [InlineData("decision_wait = '7s'", 7)]
    [InlineData("decision_wait_after_root_received = '2s'", 2)]
    [InlineData("num_traces = 1", 0)]
    public void The_first_of_two_traces_waits_as_long_as_it_may(string arguments, int seconds)
    {
        var plan = PlanOf($"{arguments}; {All}");

        _traces.See(Trace(1), plan);
        _traces.See(Trace(2), plan);

        Assert.Equal(TimeSpan.FromSeconds(seconds), _traces.UntilDecided(Trace(1)));
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("decision_cache = { sampled_cache_size = 2 }", 0)]
    public void A_late_span_follows_a_decision_that_is_remembered(string arguments, int dropped)
    {
        var plan = PlanOf($"num_traces = 1; {arguments}; {Errors}");
        Assert.True(IsKept(plan, 1) && IsKept(plan, 2));

        var late = new OtlpMessage(TelemetryText.Request(OtlpSignal.Traces, $"{{'traceId':'01{0:x30}'}}"));

        Assert.Equal(dropped, _traces.RemoveDropped(late, plan));
    }

    private static OtlpMessage Trace(int id) => new(TelemetryText.Request(OtlpSignal.Traces, $$"""
        {'traceId':'{{id:x2}}{{0:x30}}','name':'root','startTimeUnixNano':'1','endTimeUnixNano':'100000001',
         'traceState':'a=b, k=v','status':{'code':2},'events':[{'name':'boom'},{'name':'end'}],
         'attributes':[{'key':'n','value':{'intValue':'5'} },{'key':'b','value':{'boolValue':true} }]},
        {'traceId':'{{id:x2}}{{0:x30}}','parentSpanId':'0000000000000001','startTimeUnixNano':'2'}
        """, "@service.name=shop"));

    private SamplingPlan PlanOf(string body) => new(TelemetryText.Load<TailSamplingOptions>(body), _time);

    private bool IsKept(SamplingPlan plan, int id)
    {
        var request = Trace(id);
        _traces.See(request, plan);
        return _traces.RemoveDropped(request, plan) == 0;
    }
}

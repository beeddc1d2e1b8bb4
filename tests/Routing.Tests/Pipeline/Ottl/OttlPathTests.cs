using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Tests.Pipeline.Ottl;

public sealed class OttlPathTests
{
    [Theory]
    [InlineData(OttlContext.Log, "[resource.schema_url, scope.schema_url, scope.dropped_attributes_count]",
        "['r','s',0]")]
    [InlineData(OttlContext.Log, "[span_id.string, span_id == SpanID(0x0000000000000000)]",
        "['0000000000000000',true]")]
    [InlineData(OttlContext.Log, "attributes['none']['deeper']", "null")]
    [InlineData(OttlContext.Log, "attributes['a']['deeper']", OttlRig.Fault)]
    [InlineData(OttlContext.Log, "attributes[attributes['none']]", OttlRig.Fault)]
    [InlineData(OttlContext.Span, "[Len(events), Len(links), IsList(events), kind.deprecated_string]",
        "[2,0,true,'SPAN_KIND_SERVER']")]
    [InlineData(OttlContext.Span, "[trace_state['b'], trace_state['c'], status.code, IsRootSpan()]", "['2','',0,true]")]
    [InlineData(OttlContext.Span, "Milliseconds(end_time - start_time)", "2500")]
    [InlineData(OttlContext.SpanEvent, "[event_index, name, span.name]", "[0,'x','s'] [1,'y','s']")]
    [InlineData(OttlContext.Metric, "[type, aggregation_temporality, is_monotonic, Len(data_points)]",
        "[1,null,null,1] [3,2,null,1] [4,0,null,1]")]
    [InlineData(OttlContext.DataPoint, "[bucket_counts, explicit_bounds, value_int]",
        "[null,null,4] [[1,2],[0.5],null] [null,null,null]")]
    [InlineData(OttlContext.DataPoint, "[scale, positive.offset, positive.bucket_counts]",
        "[null,null,null] [null,null,null] [-2,-1,[300]]")]
    public void A_path_is_read(OttlContext context, string expression, string expected) =>
        Assert.Equal(expected, OttlRig.Values(context, expression));

    [Theory]
    [InlineData(OttlContext.Log, "set(severity_number, 9.0)", "severity_number", OttlRig.Fault)]
    [InlineData(OttlContext.Log, "set(trace_id, SpanID(0x0102030405060708))", "trace_id.string", OttlRig.Fault)]
    [InlineData(OttlContext.Log, "set(trace_id.string, '0102030405060708')", "trace_id.string", OttlRig.Fault)]
    [InlineData(OttlContext.Log, "set(span_id, SpanID('010203040506070A'))", "span_id.string", "'010203040506070a'")]
    [InlineData(OttlContext.Log, "set(body, {'b': '<', 'a': 1})", @"body.string == '{\'a\':1,\'b\':\'<\'}'", "true")]
    [InlineData(OttlContext.Log, "set(attributes['t'], [Unix(1), Duration('2ns')])", "attributes['t']",
        "[1000000000,2]")]
    [InlineData(OttlContext.Log, "set(cache['t'], Unix(1)); set(time, cache['t'])", "time_unix_nano", "1000000000")]
    [InlineData(OttlContext.Resource, "set(schema_url, 'new')", "schema_url", "'new'")]
    [InlineData(OttlContext.Span, "set(trace_state['b'], '3')", "trace_state", "'b=3,a=1'")]
    [InlineData(OttlContext.Span, "set(trace_state['b'], '3,c=4')", "trace_state", OttlRig.Fault)]
    [InlineData(OttlContext.Span, "set(trace_state, 'none')", "trace_state['none']", "null")]
    [InlineData(OttlContext.Span, "set(kind.deprecated_string, 'SPAN_KIND_CLIENT'); set(flags, 257)", "[kind, flags]",
        "[3,257]")]
    [InlineData(OttlContext.Span, "set(status.message, 'm'); set(status.code, 2)", "[status.message, status.code]",
        "['m',2]")]
    [InlineData(OttlContext.Span, "set(attributes['e'], events)", "name", OttlRig.Fault)]
    [InlineData(OttlContext.Metric, "set(is_monotonic, true); set(metadata['a'], 1)", "metadata",
        "{'a':1} {'a':1} {'a':1}")]
    [InlineData(OttlContext.DataPoint, "set(bucket_counts, [3, 4]); set(explicit_bounds, [2.5])",
        "[bucket_counts, explicit_bounds]", "fault [[3,4],[2.5]] fault")]
    [InlineData(OttlContext.DataPoint, "set(negative.bucket_counts, [300, 1]); set(negative.offset, -5)",
        "[negative.offset, negative.bucket_counts]", "fault fault [-5,[300,1]]")]
    [InlineData(OttlContext.DataPoint, "set(flags, FLAG_NO_RECORDED_VALUE)", "flags", "1 1 1")]
    public void A_path_is_written(OttlContext context, string statements, string expression, string expected) =>
        Assert.Equal(expected, OttlRig.Values(context, expression, statements));
}

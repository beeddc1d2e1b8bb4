using Weir.Routing.Pipeline.Processors;

namespace Weir.Routing.Tests.Pipeline.Processors;

public sealed class FilterArgumentTests
{
    private readonly OttlProcessorRig<FilterOptions> _rig = new("otelcol.processor.filter");

    [Theory]
    [InlineData("""logs { log_record = [`body == "secret"`] }""", "l1 m1(1 2) m2(3) s1(e1 e2) s2()")]
    [InlineData("""metrics { metric = [`name == "m1"`] }""", "l1 l2 m2(3) s1(e1 e2) s2()")]
    [InlineData("""metrics { datapoint = [`value_int > 1`] }""", "l1 l2 m1(1) s1(e1 e2) s2()")]
    [InlineData("""traces { span = [`name == "s1"`] }""", "l1 l2 m1(1 2) m2(3) s2()")]
    [InlineData("""traces { spanevent = [`event_index == 0`] }""", "l1 l2 m1(1 2) m2(3) s1(e2) s2()")]
    [InlineData("""
        trace_conditions {
          context = "spanevent"
          conditions = [`span.name == "s1"`]
        }
        """, "l1 l2 m1(1 2) m2(3) s1() s2()")]
    [InlineData("""
        log_conditions {
          context = "scope"
          conditions = [`name == "lib"`]
        }
        """, "m1(1 2) m2(3) s1(e1 e2) s2()")]
    [InlineData("""trace_conditions { conditions = [`spanevent.name == "e1"`, `span.name == "s2"`] }""",
        "l1 l2 m1(1 2) m2(3) s1(e2)")]
    [InlineData("""trace_conditions { conditions = [`span.name != "spanevent."`] }""", "l1 l2 m1(1 2) m2(3)")]
    [InlineData("""metric_conditions { conditions = [`datapoint.value_int == 1`, `metric.name == "m2"`] }""",
        "l1 l2 m1(2) s1(e1 e2) s2()")]
    [InlineData("""log_conditions { conditions = [`resource.attributes["env"] == "prod" and body == "secret"`] }""",
        "l1 m1(1 2) m2(3) s1(e1 e2) s2()")]
    public async Task Conditions_drop_what_their_block_or_their_paths_name(string body, string expected)
    {
        Assert.Equal(expected, await _rig.RunAsync(body));
        Assert.Equal(0, _rig.Errors);
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("error_mode = \"propagate\"", 1)]
    [InlineData("error_mode = \"silent\"", 0)]
    public async Task A_condition_without_a_value_drops_nothing(string mode, int lines)
    {
        var left = await _rig.RunAsync($$"""
            {{mode}}
            logs { log_record = [`ParseJSON(body)["level"] != "warn"`] }
            """);

        Assert.StartsWith("l1 l2 m1", left, StringComparison.Ordinal);
        Assert.Equal((1.0, lines), (_rig.Errors, _rig.Log.Count));
    }

    [Fact]
    public async Task A_silent_block_counts_its_errors_and_its_next_condition_is_asked()
    {
        var left = await _rig.RunAsync("""
            trace_conditions {
              error_mode = "silent"
              conditions = [`Double(span.name) > 1`, `span.name == "s1"`]
            }
            """);

        Assert.EndsWith("m2(3) s2()", left, StringComparison.Ordinal);
        Assert.Equal((2.0, 0), (_rig.Errors, _rig.Log.Count));
    }

    [Fact]
    public void A_context_of_another_signal_is_refused_at_load()
    {
        _rig.Bind("metric_conditions {\n context = \"log\"\n conditions = [`body == 1`]\n}", out var mistakes);

        Assert.Contains("metrics have no context log", mistakes, StringComparison.Ordinal);
    }
}

using Weir.Routing.Pipeline.Processors;

namespace Weir.Routing.Tests.Pipeline.Processors;

public sealed class TransformArgumentTests
{
    private readonly OttlProcessorRig<TransformOptions> _rig = new("otelcol.processor.transform");

    [Theory]
    [InlineData("""
        log_statements {
          context = "log"
          conditions = [`body == "other"`, `HasPrefix(body, "{")`]
          statements = [`merge_maps(cache, ParseJSON(body), "upsert")`, `set(severity_text, cache["level"])`]
        }
        """, "warn l2 m1(1 2) m2(3) s1(e1 e2) s2()")]
    [InlineData("""
        metric_statements {
          context = "datapoint"
          conditions = [`metric.name == "m1"`]
          statements = [`set(value_int, value_int * 10)`]
        }
        """, "l1 l2 m1(10 20) m2(3) s1(e1 e2) s2()")]
    [InlineData("""
        trace_statements {
          context = "spanevent"
          conditions = [`event_index == 1`]
          statements = [`set(name, span.name)`]
        }
        """, "l1 l2 m1(1 2) m2(3) s1(e1 s1) s2()")]
    [InlineData("""
        statements {
          log = [`set(log.cache["e"], resource.attributes["env"])`, `set(log.severity_text, log.cache["e"])`]
        }
        """, "prod prod m1(1 2) m2(3) s1(e1 e2) s2()")]
    [InlineData("""
        statements {
          metric = [`set(metric.name, Concat([metric.name, "datapoint."], "."))`]
        }
        """, "l1 l2 m1.datapoint.(1 2) m2.datapoint.(3) s1(e1 e2) s2()")]
    [InlineData("""
        statements {
          trace = [`set(span.name, "root") where IsRootSpan() and Len(span.events) == 0`]
        }
        """, "l1 l2 m1(1 2) m2(3) s1(e1 e2) root()")]
    public async Task Statements_change_what_their_block_names(string body, string expected)
    {
        Assert.Equal(expected, await _rig.RunAsync(body));
        Assert.Equal(0, _rig.Errors);
    }

    [Theory]
    [InlineData("", "", 1)]
    [InlineData("error_mode = \"propagate\"", "", 1)]
    [InlineData("error_mode = \"silent\"", "", 0)]
    [InlineData("error_mode = \"silent\"", "error_mode = \"ignore\"", 1)]
    public async Task An_error_costs_no_record_and_no_other_statement(string outer, string inner, int lines)
    {
        var left = await _rig.RunAsync($$"""
            {{outer}}
            log_statements {
              context = "log"
              statements = [`set(cache, ParseJSON(body))`, `set(severity_text, "seen")`]
              {{inner}}
            }
            """);

        Assert.StartsWith("seen seen m1", left, StringComparison.Ordinal);
        Assert.Equal((1.0, lines), (_rig.Errors, _rig.Log.Count));
        Assert.DoesNotContain(_rig.Log, line => line.Contains("secret", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_silent_block_counts_the_errors_of_its_conditions_and_logs_none()
    {
        var left = await _rig.RunAsync("""
            trace_statements {
              context = "span"
              error_mode = "silent"
              conditions = [`Double(name) > 1`]
              statements = [`set(name, "changed")`]
            }
            """);

        Assert.EndsWith("s1(e1 e2) s2()", left, StringComparison.Ordinal);
        Assert.Equal((2.0, 0), (_rig.Errors, _rig.Log.Count));
    }

    [Fact]
    public void A_context_of_another_signal_is_refused_at_load()
    {
        _rig.Bind("log_statements {\n context = \"span\"\n statements = [`set(name, \"x\")`]\n}", out var mistakes);

        Assert.Contains("logs have no context span", mistakes, StringComparison.Ordinal);
    }
}

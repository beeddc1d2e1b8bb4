using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Tests.Expressions.LogQl;

public sealed class LogQlTests
{
    private static readonly LabelSets Sets = new();

    [Theory]
    [InlineData("""{app="web"}""", true)]
    [InlineData("""{app!="web"}""", false)]
    [InlineData("""{app=~"w.b|x"}""", true)]
    [InlineData("""{app=~"we"}""", false)]
    [InlineData("""{app!~"we"}""", true)]
    [InlineData("""{absent=""}""", true)]
    [InlineData("""{absent!=""}""", false)]
    [InlineData("""{absent=~".*"}""", true)]
    [InlineData("""{absent=~".+"}""", false)]
    [InlineData("""{app="web", level="info",}""", true)]
    [InlineData("""{app="web", level="warn"}""", false)]
    [InlineData("{app=`web`}", true)]
    [InlineData("{}", true)]
    public void A_selector_matches_whole_values_and_takes_absent_labels_as_empty(string query, bool expected)
    {
        var labels = Sets.Of([new Label("app", "web"), new Label("level", "info")]);

        var matches = LogQlParser.ParseSelectorAlone(query).IsMatch(labels);

        Assert.Equal(expected, matches);
    }

    [Theory]
    [InlineData("""{a="b"} |= "err" """, true)]
    [InlineData("""{a="b"} != "err" """, false)]
    [InlineData("""{a="b"} |~ "e.+r" """, true)]
    [InlineData("""{a="b"} !~ "^error" """, true)]
    [InlineData("""{a="b"} |= "x" or "err" """, true)]
    [InlineData("""{a="b"} |= "err" |= "nothing" """, false)]
    [InlineData("""{a="b"} |= "" """, true)]
    [InlineData("""{a="b"} | json """, true)]
    [InlineData("""{a="b"} | json | status >= 500 """, true)]
    [InlineData("""{a="b"} | json | status < 500 """, false)]
    [InlineData("""{a="b"} | json | status="500" and level=~"err.*" """, true)]
    [InlineData("""{a="b"} | json | status="404" or level="error" """, true)]
    [InlineData("""{a="b"} | json | status="404" , level="error" """, false)]
    [InlineData("""{a="b"} | json | took > 1s """, true)]
    [InlineData("""{a="b"} | json | took > 2s """, false)]
    [InlineData("""{a="b"} | json | size >= 1KB """, true)]
    [InlineData("""{a="b"} | json | deep_er = 1 """, true)]
    [InlineData("""{a="b"} | json er="deep.er" | er = 1 """, true)]
    [InlineData("""{a="b"} | level="error" """, false)]
    [InlineData("""{a="b"} | json | drop level | level="" """, true)]
    [InlineData("""{a="b"} | json | keep level | status="" """, true)]
    [InlineData("""{a="b"} |> "<_>\"status\":500,<_>" """, true)]
    [InlineData("""{a="b"} |> "\"status\":500,<_>" """, true)]
    [InlineData("""{a="b"} |> `<_>{"msg"<_>` """, false)]
    [InlineData("""{a="b"} |> "<_>sta<_>tus<_>" """, false)]
    [InlineData("""{a="b"} |> "<_>}}<_>" """, false)]
    [InlineData("""{a="b"} |> "<_>}}" """, true)]
    [InlineData("""{a="b"} |> "<_>}" """, false)]
    [InlineData("""{a="b"} |= "\145\x72\U00000072" """, true)]
    [InlineData("""{a="b"} | label_format x="\303\xa9" | x="é" """, true)]
    [InlineData("""{a="b"} | JSON != "x" | status>=400 level="error" (size > 1Ki OR took > 9s)""", true)]
    [InlineData("""{a="b"} | json | status>=400 LEVEL="error" """, false)]
    [InlineData("""{a="b"} | json Pattern="msg" | Pattern != "" """, true)]
    [InlineData("""{a="b"} | json | status=1 and status=2 or status=500""", true)]
    [InlineData("""{a="b"} | json | status=1 status=2 or status=500""", false)]
    [InlineData("""{a="b"} | json | status=1, status=2 or status=500""", false)]
    [InlineData("""{a="b"} !> "<_>status<_>" or "x" """, false)]
    [InlineData("""{a="b"} | json | label_format x=level, y="{{.x}}!" | y="error!" and level="" """, true)]
    [InlineData("""{a="b"} | regexp `"status":(?P<code>\d+)` | code >= 500 """, true)]
    [InlineData("""{a="b"} | pattern `{"msg":"<msg>","<_>` | msg="err" """, true)]
    public void A_pipeline_lets_through_what_its_filters_match(string query, bool expected)
    {
        var pipeline = new LogPipeline((LogQuery)LogQlParser.Parse(query));
        var line = """{"msg":"err","level":"error","status":500,"took":"1.5s","size":"2KB","deep":{"er":1}}"""u8;

        var passes = pipeline.Run(Sets.Of([new Label("a", "b")]), [], line);

        Assert.Equal(expected, passes);
    }

    [Fact]
    public void Logfmt_extracts_pairs_and_a_format_rewrites_the_line()
    {
        var query = (LogQuery)LogQlParser.Parse("""{a="b"} | logfmt | line_format "{{.level}}: {{ .msg }}!" """);
        var pipeline = new LogPipeline(query);
        var line = "level=warn msg=\"hello \\\"you\\\"\" flag empty="u8.ToArray();

        pipeline.Run(Sets.Of([new Label("a", "b")]), [], line);

        Assert.Equal("warn: hello \"you\"!", Encoding.UTF8.GetString(pipeline.LineOf(line)));
    }

    [Fact]
    public void A_line_that_is_no_json_is_kept_and_marked()
    {
        var pipeline = new LogPipeline((LogQuery)LogQlParser.Parse("""{a="b"} | json"""));

        var passes = pipeline.Run(Sets.Of([new Label("a", "b")]), [], "no json"u8);

        Assert.True(passes);
        Assert.Equal("JSONParserErr", pipeline.Labels["__error__"]);
    }

    [Fact]
    public void A_metric_query_nests()
    {
        var query = LogQlParser.Parse("""sum by (service) (rate({job="d"} | json | level="error" [5m] offset 1m))""");

        var sum = Assert.IsType<AggregateQuery>(query);
        var rate = Assert.IsType<RangeQuery>(sum.Inner);

        Assert.Equal(["service"], sum.By);
        Assert.Equal(
            ("rate", TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(1)), (rate.Function, rate.Range, rate.Offset));
        Assert.Equal(2, rate.Lines.Stages.Count);
    }

    [Theory]
    [InlineData("""{app="web" """, "expected \",\", found")]
    [InlineData("""{app}""", "app is compared with")]
    [InlineData("""{app=~"("}""", "")]
    [InlineData("""rate_counter({app="web"} | unwrap x [1m])""", "rate_counter is not supported")]
    [InlineData("""vector(1) / group_left vector(1)""", "group_left requires on")]
    [InlineData("vector(1.2.3)", "expected a number")]
    [InlineData("vector(1) /*", "comment is not closed")]
    [InlineData("""{a="\400"}""", "octal escape")]
    [InlineData("""rate(({a="b"}[1m])[1m])""", "expected \")\"")]
    [InlineData("""{app="web"} | line_format `{{ env "HOME" }}`""", "\"env\" is not supported")]
    [InlineData("""{app="web"} | json a="b[" """, "a path in JSON is written as")]
    [InlineData("""{app="web"} |= ip("10.0.0.0/33")""", "ip requires an address")]
    [InlineData("""{app="web"} | regexp "x" """, "name at least one group")]
    [InlineData("""{app="web"} | pattern "x" """, "no capture")]
    [InlineData("""{app="web"} | unwrap x""", "unwrap requires a range aggregation")]
    [InlineData("""count_over_time({app="web"} | unwrap x [1m])""", "count_over_time counts lines")]
    [InlineData("""avg_over_time({app="web"}[1m])""", "avg_over_time requires numeric values")]
    [InlineData("""rate({app="web"}[1m]) and 1""", "and requires series on both sides")]
    [InlineData("""{app="web"} |= """, "quoted string")]
    [InlineData("""{app="web"} extra""", "after the query")]
    [InlineData("""{app="web} """, "is not closed")]
    [InlineData("""sum({app="web"})""", "requires a metric query")]
    [InlineData("""rate({app="web"})""", "[")]
    [InlineData("", "a query begins with")]
    [InlineData("\"\\q\"", "unknown escape")]
    public void What_cannot_be_understood_is_named_with_its_place(string query, string said)
    {
        var error = Assert.Throws<LogQlException>(() => LogQlParser.Parse(query));

        Assert.StartsWith("parse error at line 1, col ", error.Message);
        Assert.Contains(said, error.Message);
    }

    [Theory]
    [InlineData("""{app="web"} | json""")]
    [InlineData("""{app="web"} | level="x" """)]
    [InlineData("""{app="web"} |> "<_>" """)]
    public void A_match_takes_a_selector_and_line_filters_only(string query)
    {
        Assert.Throws<LogQlException>(() => LogQlParser.ParseMatcher(query));
    }

    [Theory]
    [InlineData("rate({a=`b`}[1m]) + 1 > 2 * rate({a=`b`}[1m])", ">")]
    [InlineData("rate({a=`b`}[1m]) > 1 and rate({a=`b`}[1m]) < 2", "and")]
    [InlineData("rate({a=`b`}[1m]) or rate({a=`b`}[1m]) unless rate({a=`b`}[1m])", "or")]
    public void Arithmetic_binds_more_than_comparisons_and_these_more_than_sets(string query, string outermost)
    {
        Assert.Equal(outermost, Assert.IsType<BinaryQuery>(LogQlParser.Parse(query)).Operator);
    }

    [Fact]
    public void Any_text_is_parsed_or_refused()
    {
        var seed = Environment.TickCount;
        var random = new Random(seed);
        string[] words =
        [
            "{", "}", "(", ")", "[", "]", "|", "|=", "!=", "=~", "app", "=", "\"x\"", "`y`", "json", "sum", "by",
            "rate",
            "5m", "12", "and", "or", ",", "line_format", "\"{{.a}}\"", "\\", "\"", "é", "\n", "drop",
            "unwrap", "pattern", "`<a> <_>`", "label_format", "avg_over_time", ">", "bool", "unless", "|>",
            "ON", "group_left", "offset", "-", ".5", "1e-", "1.2.3", "/*", "\"\\0", "\"\\UFFFFFFFF", "rate(({}",
        ];

        for (var i = 0; i < 20_000; i++)
        {
            var query = string.Join(
                " ", Enumerable.Range(0, random.Next(15)).Select(_ => words[random.Next(words.Length)]));
            try
            {
                LogQlParser.Parse(query);
            }
            catch (LogQlException refused)
            {
                Assert.True(refused.Position >= 0, $"seed {seed}: {query}");
            }
        }
    }

    [Fact]
    public void Nesting_has_a_limit()
    {
        var query = new string('(', 10_000);

        Assert.Contains("nests deeper", Assert.Throws<LogQlException>(() => LogQlParser.Parse(query)).Message);
    }
}

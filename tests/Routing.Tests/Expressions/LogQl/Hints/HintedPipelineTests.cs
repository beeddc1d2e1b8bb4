using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Loki;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.LogQl.Hints;

namespace Weir.Routing.Tests.Expressions.LogQl.Hints;

public sealed class HintedPipelineTests
{
    private const string Json =
        """{"status":503,"http":{"path":"/a\n"},"took":"1.5s","size":"2KB","ids":[1,{"b":2}]}""";

    private const string Pairs = """status=503 http.path="/a\n" took=1.5s size=2KB""";

    private readonly LabelSets _labels = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Kind", "Slow")]
    public void Generated_queries_and_lines_give_the_same_results_as_extracting_every_field(bool isJson)
    {
        const int LinesEach = 20;
        var rounds = Fuzz.Seeds(2000, 100_000);
        var (passed, hinted) = (0, 0);
        Fuzz.Run(rounds, random =>
        {
            var generated = new GeneratedQueries(random);
            var text = generated.CreateQuery(isJson);
            string[]? wanted = random.Next(5) == 0 ? null : [generated.CreateName(), generated.CreateName()];
            var query = ((RangeQuery)LogQlParser.Parse(text)).Lines;
            var (full, pipeline) = (new LogPipeline(query), new HintedPipeline(query, wanted));
            for (var i = 0; i < LinesEach; i++)
            {
                var line = generated.CreateLine(isJson);
                var stream = _labels.Of(generated.CreateLabels().AsSpan());
                var metadata = generated.CreateMetadata();
                var decoded = metadata.Select(pair => new Label(
                    LineFields.NameOf(Encoding.UTF8.GetString(pair.Name)), Encoding.UTF8.GetString(pair.Value)));

                var expected = full.Run(stream, decoded, line)
                    ? Describe(full.Labels, wanted, full.Number, full.LineOf(line)) : "rejected";
                var actual = pipeline.Run(stream, [], Encode(metadata), line)
                    ? Describe(pipeline.Labels, wanted, pipeline.Number, pipeline.LineOf(line)) : "rejected";

                if (expected != actual)
                {
                    Assert.Fail($"{text}\n{stream} {string.Join(", ", decoded)}\n{Encoding.UTF8.GetString(line)}\n"
                        + $"expected {expected}\nactual   {actual}");
                }

                if (expected == "rejected") continue;
                passed++;
                if (pipeline.WriteIdentity(new char[256]) > 0) hinted++;
            }
        });

        Assert.InRange(passed, rounds * LinesEach / 4, rounds * LinesEach * 3 / 4);
        Assert.InRange(hinted, passed / 3, passed - 1);
    }

    [Theory]
    [InlineData("| json | status >= 500", Json, true)]
    [InlineData("| json | http_path =~ `(?s)/a.*` and took > 1s and size > 1KB and trace_id = `7`", Json, true)]
    [InlineData("| json code=`status`, b=`ids[1].b` | code = 503 | b = `2` | drop code", Json, true)]
    [InlineData("| json | __error__ = `JSONParserErr` | status = 503", """{"status":503,"a":NaN}""", true)]
    [InlineData("| json | unwrap duration(took) | __error__ = ``", Json, true)]
    [InlineData("| json | status < 500 | line_format `{{ . }}`", Json, false)]
    [InlineData("| logfmt | status >= 500 | http_path != `` | keep status", Pairs, true)]
    [InlineData("| logfmt --strict code=`status` | code = 503", Pairs, true)]
    [InlineData("| logfmt | unwrap bytes(size)", Pairs, true)]
    public void A_line_allocates_nothing(string stages, string text, bool passes)
    {
        var function = stages.Contains("unwrap", StringComparison.Ordinal) ? "sum_over_time" : "count_over_time";
        var query = (RangeQuery)LogQlParser.Parse($"{function}({{app=`shop`}} {stages} [1m])");
        var pipeline = new HintedPipeline(query.Lines, ["app", "status"]);
        var stream = _labels.With(_labels.Empty, "app", "shop");
        var metadata = Encode([("trace.id"u8.ToArray(), "7"u8.ToArray())]);
        var line = Encoding.UTF8.GetBytes(text);

        Assert.Equal(passes, pipeline.Run(stream, [], metadata, line));
        Allocations.AssertNone(() => pipeline.Run(stream, [], metadata, line));
    }

    [Fact]
    public void A_rule_that_groups_by_a_field_allocates_for_a_batch_and_not_for_its_lines()
    {
        var time = new ManualTime();
        var counting = new LineCounting(time);
        var spec = new CounterSpec
        {
            Id = "a", Text = "count_over_time({app=`shop`} | json | status >= 500 [5m])", By = { "status" },
            KeepsExample = true,
        };
        Assert.True(counting.Install(new() { Specs = { spec } }));
        var stream = _labels.With(_labels.Empty, "app", "shop");

        long CountBytes(int lines)
        {
            using var batch = new LogBatch();
            var now = time.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000;
            for (var i = 0; i < lines; i++)
                batch.Add(now, stream, Encoding.UTF8.GetBytes($$"""{"id":{{i}},"status":{{499 + i % 3}}}"""), 0);
            var targets = new int[lines];
            return Allocations.CountBytes(() => counting.Count(batch, "", targets, [""]));
        }

        Assert.InRange(CountBytes(900), 0, CountBytes(90));
        Assert.Equal(
            "500 501",
            string.Join(' ', counting.TakeReport().Series.Select(one => GroupKey.Parse(one.Group)["status"]).Order()));
    }

    [Fact]
    public void Groups_keep_their_keys_when_there_are_more_than_are_remembered()
    {
        var spec = new CounterSpec { By = { "a", "b" } };
        var pipeline = new HintedPipeline((LogQuery)LogQlParser.Parse("{app=`shop`} | logfmt"), spec.By);
        var groups = new RecentGroups(spec);

        Fuzz.Run(2000, random =>
        {
            var (a, b) = (new string('1', random.Next(20)), new string('1', random.Next(20) * 20));
            Assert.True(pipeline.Run(_labels.Empty, [], [], Encoding.UTF8.GetBytes($"a={a} b={b}")));
            Assert.Equal(GroupKey.Create(pipeline.Labels, spec), groups.GetKey(pipeline));
        });
    }

    private static byte[] Encode((byte[] Name, byte[] Value)[] metadata) =>
    [
        .. metadata.SelectMany(pair =>
        {
            var field = new byte[PushRequestWriter.MetadataBytes(pair.Name.Length, pair.Value.Length)];
            return field.Take(PushRequestWriter.WriteMetadata(field, pair.Name, pair.Value));
        }),
    ];

    private static string Describe(
        IReadOnlyDictionary<string, string> labels, string[]? wanted, double number, ReadOnlySpan<byte> line)
    {
        var shown = labels.Where(label => wanted is null || Array.IndexOf(wanted, label.Key) >= 0)
            .OrderBy(label => label.Key, StringComparer.Ordinal);
        return $"{string.Join(", ", shown)} {number} {Encoding.Latin1.GetString(line)}";
    }
}

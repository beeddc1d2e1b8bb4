using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;
using Weir.Routing.Tests.Expressions.GeoIp;

namespace Weir.Routing.Tests.Pipeline.Stages;

/// <summary>The arguments of all stages, from their text to the entries and metrics that come out.</summary>
/// <remarks>Lines are divided by <c>|</c>. An entry is shown as <c>line {labels} [metadata]</c>.</remarks>
public sealed class StageArgumentTests
{
    private const long Second = 1_000_000_000;

    /// <summary>Extracts all pairs of the line.</summary>
    private const string Pairs = "stage.logfmt { regex = \".+\" }\n";

    /// <summary>Shows the extracted value <c>x</c> as a label.</summary>
    private const string ShowX = "\nstage.labels { values = {x = \"\"} }";

    private const string ShowLevel = "\nstage.labels { values = {x = \"level\"} }";

    /// <summary>Shows all extracted values with an underscore, or the name <c>a</c> as metadata.</summary>
    private const string ShowFields = "\nstage.structured_metadata { regex = \"^a$|_\" }";

    [Theory]
    [InlineData("stage.docker { parse_any_json = true }", """{"stream":"a"}""", """{"stream":"a"} {stream=a}""")]
    [InlineData("stage.json { expressions = {x = \"a.b\"} }" + ShowX, """{"a":{"b":7}}""", """{"a":{"b":7}} {x=7}""")]
    [InlineData("stage.json { regex = \"^x$\" }" + ShowX, """{"x":"v"}""", """{"x":"v"} {x=v}""")]
    [InlineData("stage.json {\n expressions = {x = \"\"}\n drop_malformed = true\n}", "plain|{}", "{}")]
    [InlineData(Pairs + "stage.json {\n expressions = {x = \"\"}\n source = \"j\"\n}" + ShowX,
        """j="{\"x\":1}" y""", """j="{\"x\":1}" y {x=1}""")]
    [InlineData("stage.logfmt { mapping = {x = \"level\"} }" + ShowX, "level=warn", "level=warn {x=warn}")]
    [InlineData("stage.logfmt { regex = \"^x$\" }" + ShowX, "x=1", "x=1 {x=1}")]
    [InlineData(Pairs + "stage.logfmt {\n mapping = {x = \"\"}\n source = \"in\"\n}" + ShowX,
        "in=\"x=2\"", "in=\"x=2\" {x=2}")]
    [InlineData(Pairs + "stage.regex {\n expression = `^(?P<x>.)`\n source = \"b\"\n labels_from_groups = true\n}",
        "a=1 b=2", "a=1 b=2 {x=2}")]
    [InlineData(Pairs + "stage.pattern {\n pattern = \"<x>-<_>\"\n source = \"b\"\n labels_from_groups = true\n}",
        "b=2-3", "b=2-3 {x=2}")]
    [InlineData(Pairs + "stage.split_json { source = \"list\" }", "list=[1,2]", "1|2")]
    [InlineData(Pairs + "stage.replace {\n expression = \"(b)\"\n source = \"x\"\n replace = \"B\"\n}" + ShowX,
        "x=abc", "x=abc {x=aBc}")]
    [InlineData("stage.template {\n source = \"x\"\n template = \"{{ ToUpper .Entry }}\"\n}" + ShowX, "a", "a {x=A}")]
    [InlineData(Pairs + "stage.output { source = \"msg\" }", "msg=hello", "hello")]
    public void Parsing_stages_read_what_they_are_told(string stages, string lines, string expected) =>
        Assert.Equal(expected, Run(Rig(stages), lines));

    [Theory]
    [InlineData("stage.static_labels { values = {env = \"prod\"} }", "l {a=1 b=2 env=prod}")]
    [InlineData("stage.label_drop { values = [\"a\"] }", "l {b=2}")]
    [InlineData("stage.label_keep { values = [\"a\"] }", "l {a=1}")]
    [InlineData("stage.structured_metadata { values = {m = \"a\"} }", "l {b=2} [m=1]")]
    [InlineData("stage.structured_metadata { regex = \"^b$\" }", "l {a=1} [b=2]")]
    [InlineData("stage.template {\n source = \"a\"\n template = \"9\"\n}\n"
        + "stage.structured_metadata {\n values = {a = \"\"}\n keep_differing_labels = true\n}", "l {a=1 b=2} [a=9]")]
    [InlineData("stage.structured_metadata { values = {m = \"a\"} }\n"
        + "stage.labels {\n values = {n = \"m\"}\n source_type = \"structured_metadata\"\n}", "l {b=2 n=1} [m=1]")]
    [InlineData("stage.structured_metadata { regex = \".\" }\n stage.structured_metadata_drop { values = [\"a\"] }",
        "l [b=2]")]
    [InlineData("stage.tenant { value = \"t\" }", "l {__tenant_id__=t a=1 b=2}")]
    [InlineData("stage.tenant { label = \"b\" }", "l {__tenant_id__=2 a=1 b=2}")]
    [InlineData("stage.template {\n source = \"t\"\n template = \"7\"\n}\nstage.tenant { source = \"t\" }",
        "l {__tenant_id__=7 a=1 b=2}")]
    [InlineData("stage.match {\n selector = `{a=\"1\"}`\n stage.label_drop { values = [\"b\"] }\n}", "l {a=1}")]
    [InlineData("stage.match {\n selector = `{a=\"2\"}`\n stage.label_drop { values = [\"b\"] }\n}", "l {a=1 b=2}")]
    [InlineData("stage.pack { labels = [\"a\"] }", """{"a":"1","_entry":"l"} {b=2}""")]
    public void Label_stages_change_the_labels_that_they_name(string stages, string expected) =>
        Assert.Equal(expected, Run(Rig(stages), "l", "a=1 b=2"));

    [Theory]
    [InlineData("stage.drop { expression = \"^b\" }", "ab|ba", "ab", "drop_stage")]
    [InlineData("stage.drop {\n longer_than = \"2B\"\n drop_counter_reason = \"long\"\n}", "ab|abc", "ab", "long")]
    [InlineData(Pairs + "stage.drop {\n source = \"a,b\"\n separator = \"/\"\n value = \"1/2\"\n}",
        "a=1 b=2|a=1 b=3", "a=1 b=3", "drop_stage")]
    [InlineData(Pairs + "stage.timestamp {\n source = \"t\"\n format = \"Unix\"\n}\nstage.drop { older_than = \"1h\" }",
        "t=1699996000|t=1699999000", "t=1699999000", "drop_stage")]
    [InlineData(
        "stage.match {\n selector = `{a=\"\"} |= \"x\"`\n action = \"drop\"\n drop_counter_reason = \"mine\"\n}",
        "x|y", "y", "mine")]
    [InlineData("stage.sampling {\n rate = 0.0\n drop_counter_reason = \"few\"\n}", "a", "", "few")]
    [InlineData("stage.limit {\n rate = 1\n burst = 2\n drop = true\n}", "a|b|c", "a|b", "ratelimit_drop_stage")]
    public void Dropping_stages_count_what_they_drop(string stages, string lines, string expected, string reason)
    {
        var rig = Rig(stages);

        Assert.Equal(expected, Run(rig, lines));
        AssertMetric(rig, "loki_process_dropped_lines_total", $"reason=\"{reason}\"}} 1");
    }

    [Theory]
    [InlineData("stage.luhn { replacement = \"#\" }", "4242424242424242", "#")]
    [InlineData("stage.luhn { min_length = 2 }", "18 19", "**REDACTED** 19")]
    [InlineData("stage.luhn { delimiters = \"-\" }", "4242-4242-4242-4242", "**REDACTED**")]
    [InlineData("stage.luhn { skip_regex = `id=\\d+` }", "id=4242424242424242 4242424242424242",
        "id=4242424242424242 **REDACTED**")]
    [InlineData(Pairs + "stage.luhn { source = \"card\" }", "a=1 card=4242424242424242", "**REDACTED**")]
    [InlineData("stage.multiline {\n firstline = \"^a\"\n max_lines = 2\n}", "a|b|c", "a\nb|c")]
    [InlineData("stage.multiline {\n firstline = \"^a\"\n trim_newlines = false\n}", "a\r|b", "a\r\nb")]
    [InlineData("stage.detect { }" + ShowLevel, "ERROR a| b|c", "ERROR a\n b {x=error}|c")]
    [InlineData("stage.detect { multiline = false }" + ShowLevel, "ERROR a| b", "ERROR a {x=error}| b")]
    [InlineData("stage.detect { level = false }" + ShowLevel, "ERROR a| b", "ERROR a\n b")]
    public void Rewriting_stages_change_the_line(string stages, string lines, string expected) =>
        Assert.Equal(expected, Run(Rig(stages), lines));

    [Theory]
    [InlineData("stage.eventlogmessage { source = \"m\" }", "a=0 a_extracted=1 b_c=2")]
    [InlineData("stage.eventlogmessage {\n source = \"m\"\n overwrite_existing = true\n drop_invalid_labels = true\n}",
        "a=1")]
    [InlineData("stage.windowsevent { source = \"w\" }", "_=2 a=0 a_extracted=1")]
    [InlineData("stage.windowsevent {\n source = \"w\"\n overwrite_existing = true\n drop_invalid_labels = true\n}",
        "a=1")]
    public void Event_stages_extract_the_fields_of_a_message(string stage, string expected)
    {
        const string Line = """{"a":"0","m":"a: 1\r\nb-c: 2","w":"Text\r\n\r\na: 1\r\n\r\n: 2"}""";
        var rig = Rig("stage.json { regex = \".\" }\n" + stage + ShowFields);

        Assert.Equal(expected.Split(' '), rig.One(Line).Metadata.Split(' ').Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("stage.truncate {\n rule {\n limit = \"4B\"\n suffix = \"~\"\n}\n}", "abc~ {a=12345 b=12345}", "line")]
    [InlineData("stage.truncate {\n rule {\n limit = \"2B\"\n source_type = \"label\"\n sources = [\"b\"]\n}\n}",
        "abcdef {a=12345 b=12}", "label")]
    public void Truncate_cuts_the_field_that_it_names(string stages, string expected, string field)
    {
        var rig = Rig(stages);

        Assert.Equal(expected, Run(rig, "abcdef", "a=12345 b=12345"));
        AssertMetric(rig, "loki_process_truncated_fields_total", $"field=\"{field}\"}} 1");
    }

    [Fact]
    public void Cri_cuts_joined_lines_and_sends_parts_when_too_many_wait()
    {
        var cutting = Rig("stage.cri {\n max_partial_line_size = 3\n max_partial_line_size_truncate = true\n}");
        var crowded = Rig("stage.cri { max_partial_lines = 1 }");

        Assert.Equal(["abc"], cutting.Lines("t stdout P ab", "t stdout F cd"));
        Assert.Equal(["a"], crowded.Lines("t stdout P a", "t stderr P b"));
        Assert.Equal(1, cutting.Metrics.Sum("loki_process_cri_lines_truncated_total"));
        Assert.Equal(1, crowded.Metrics.Sum("loki_process_cri_partial_lines_flushed_total"));
    }

    [Fact]
    public void A_block_waits_as_long_as_it_is_told()
    {
        var rig = Rig("stage.multiline {\n firstline = \"^a\"\n max_wait_time = \"10s\"\n}");

        Assert.Empty(rig.Lines("a"));
        Assert.Empty(StageRig.Lines(rig.Run(rig.Batch(), StageRig.Now + 9 * Second)));
        Assert.Equal(["a"], StageRig.Lines(rig.Run(rig.Batch(), StageRig.Now + 10 * Second)));
    }

    [Theory]
    [InlineData("stage.timestamp {\n source = \"t\"\n format = \"UnixNs\"\n}", "t=5|t=5|t=x", 5L, 6L, 7L)]
    [InlineData("stage.timestamp {\n source = \"t\"\n format = \"UnixNs\"\n action_on_failure = \"skip\"\n"
        + " action_on_duplicate_timestamp = \"keep\"\n}", "t=5|t=5|t=x", 5L, 5L, StageRig.Now + 2)]
    [InlineData("stage.timestamp {\n source = \"t\"\n format = \"RFC3339\"\n fallback_formats = [\"Unix\"]\n}",
        "t=5", 5 * Second)]
    [InlineData("stage.timestamp {\n source = \"t\"\n format = \"2006-01-02\"\n location = \"Asia/Tokyo\"\n}",
        "t=1970-01-02", 15 * 3600 * Second)]
    [InlineData("stage.timestamp {\n source = \"t\"\n format = \"UnixNs\"\n}\n"
        + "stage.pack {\n labels = []\n ingest_timestamp = false\n}", "t=5", 5L)]
    public void Entries_get_the_times_that_stages_give_them(string stages, string lines, params long[] expected)
    {
        var rig = Rig(Pairs + stages);

        var batch = rig.Run(rig.Batch([.. lines.Split('|').Select(line => (line, ""))]));

        Assert.Equal(expected, batch.Entries.ToArray().Select(entry => entry.Timestamp));
    }

    [Fact]
    public void The_location_Local_is_the_zone_of_the_host()
    {
        var rig = new StageRig();
        var compiler = new StageCompiler(
            "loki.process.test", rig.Labels, rig.Events, new Random(1), new InTokyo(), StageRig.Process);
        var stages = Stages(
            Pairs + "stage.timestamp {\n source = \"t\"\n format = \"2006-01-02\"\n location = \"Local\"\n}");
        var batch = rig.Batch(("t=1970-01-02", ""), ("t=never", ""));

        CompiledPipeline.Compile(stages, compiler).Instantiate().Run(batch, StageRig.Now, StageRig.Elapsed(), false);

        Assert.Equal(15 * 3600 * Second, batch[0].Timestamp);
        AssertMetric(rig, "weir_process_stage_failures_total", "reason=\"not_a_time\"} 1");
    }

    [Fact]
    public void A_limit_by_label_has_series_only_for_the_dropping_values_that_it_remembers()
    {
        const string Series = "loki_process_dropped_lines_by_label_total{";
        var rig = Rig("stage.limit {\n rate = 1\n burst = 1\n drop = true\n by_label_name = \"id\"\n"
            + " max_distinct_labels = 10001\n}");

        rig.Run(rig.Batch([.. Enumerable.Range(0, 10_001).Select(id => ("l", $"id={id}"))]));
        Assert.Equal("", Run(rig, "again", "id=0"));
        Assert.EndsWith("label_value=\"0\"} 1", Assert.Single(Page(rig), line => line.Contains(Series)));

        Assert.Equal("new {id=new}", Run(rig, "new", "id=new"));
        Assert.DoesNotContain(Page(rig), line => line.Contains(Series));
    }

    [Fact]
    public void Warnings_name_a_limit_that_is_raised()
    {
        var found = Configured.Finding(Process(
            "stage.limit {\n rate = 1\n burst = 1\n drop = true\n by_label_name = \"a\"\n max_distinct_labels = 5\n}"));

        Assert.Equal((DiagnosticSeverity.Warning, "no-effect", 8), (found.Severity, found.Code, found.Place.Line));
        Assert.Equal("max_distinct_labels: values below 10000 are rounded up", found.Message);
    }

    [Theory]
    [InlineData("""
        metric.counter {
          name = "c"
          prefix = "my_"
          description = "Mine."
          source = "n"
          value = "3"
          action = "add"
          max_idle_duration = "10s"
        }
        """, "# HELP my_c Mine.", "my_c 3")]
    [InlineData("""
        metric.counter {
          name = "c"
          match_all = true
          count_entry_bytes = true
          action = "add"
          max_idle_duration = "10s"
        }
        """, "loki_process_custom_c 6")]
    [InlineData("""
        metric.gauge {
          name = "g"
          source = "n"
          action = "sub"
          max_idle_duration = "10s"
        }
        """, "loki_process_custom_g -8")]
    [InlineData("""
        metric.histogram {
          name = "h"
          source = "n"
          buckets = [4]
          max_idle_duration = "10s"
        }
        """, "loki_process_custom_h_bucket{le=\"4\"} 1", "loki_process_custom_h_sum 8")]
    public void Metrics_count_values_until_they_are_idle(string metric, params string[] expected)
    {
        var rig = Rig(Pairs + $"stage.metrics {{\n{metric}\n}}");

        rig.Lines("n=3", "n=5");
        var page = Page(rig).Select(line => line
            .Replace("{component_id=\"loki.process.test\"}", "").Replace("component_id=\"loki.process.test\",", ""))
            .ToList();
        rig.Time.Advance(TimeSpan.FromSeconds(11));
        Page(rig); // as in Alloy, an idle series is shown once more

        Assert.All(expected, line => Assert.Contains(line, page));
        Assert.DoesNotContain(Page(rig), line => line.StartsWith(expected[^1].Split(' ')[0], StringComparison.Ordinal));
    }

    [Fact]
    public void Geoip_reads_its_database()
    {
        var file = Path.GetTempFileName();
        File.WriteAllBytes(file, new MaxMindBuilder(24, 6).Add("10.0.0.0/8", new Dictionary<string, object>
        {
            ["autonomous_system_number"] = 3320u, ["site"] = "north",
        }).Build());
        var rig = Rig(Pairs + $$"""
            stage.geoip {
              db             = "{{file}}"
              source         = "ip"
              db_type        = "asn"
              custom_lookups = {x = "site"}
              set_labels     = "always"
            }
            stage.labels { values = {x = "", asn = "geoip_autonomous_system_number"} }
            """);
        File.Delete(file);

        Assert.Equal("asn=3320 geoip_autonomous_system_number=3320 x=north", rig.One("ip=10.1.2.3").Labels);
    }

    [Theory]
    [InlineData("stage.drop { expression = \"^(ALL)$\" }", "|")]
    [InlineData("stage.match {\n selector = `{a=\"\"} |~ \"^(ALL)$\"`\n action = \"drop\"\n}", "|")]
    [InlineData("stage.regex { expression = \"^(?P<x>ALL)$\" }\nstage.drop { source = \"x\" }", "|")]
    [InlineData("stage.template {\n source = \"j\"\n template = `{\"n\":\"{{ .Entry }}\"}`\n}\n"
        + "stage.json {\n source = \"j\"\n expressions = {x = \"contains(['ALL'], n)\"}\n}\n"
        + "stage.drop {\n source = \"x\"\n value = \"true\"\n}", "', '")]
    public void An_expression_may_list_a_thousand_names(string stages, string between)
    {
        var names = string.Join(between, Enumerable.Range(0, 1000).Select(i => $"kube_{i}_status_total"));

        Assert.Equal("other", Run(Rig(stages.Replace("ALL", names)), "kube_999_status_total|other"));
    }

    private static string Process(string stages) => $"loki.process \"test\" {{\n forward_to = []\n{stages}\n}}";

    private static IReadOnlyList<IStageOptions> Stages(string text) =>
        Configured.Options<ProcessOptions>(Process(text)).Stages;

    private static StageRig Rig(string stages) => new([.. Stages(stages)]);

    private static string Run(StageRig rig, string lines, string labels = "")
    {
        var batch = rig.Run(rig.Batch([.. lines.Split('|').Select(line => (line, labels))]), ending: true);
        return string.Join('|', StageRig.Lines(batch).Select((line, i) =>
            $"{line} {{{StageRig.Show(batch[i].Labels)}}} [{StageRig.Metadata(batch, i)}]"
                .Replace(" {} [", " [").Replace(" []", "")));
    }

    private static string[] Page(StageRig rig) => rig.Metrics.Render().Split('\n');

    private static void AssertMetric(StageRig rig, string name, string end) => Assert.Contains(Page(rig), line =>
        line.StartsWith(name + "{", StringComparison.Ordinal) && line.EndsWith(end, StringComparison.Ordinal));

    private sealed class InTokyo : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.FindSystemTimeZoneById("Asia/Tokyo");
    }
}

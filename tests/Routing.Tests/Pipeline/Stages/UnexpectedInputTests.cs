using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Promtail;
using Weir.Routing.Pipeline.Process;

namespace Weir.Routing.Tests.Pipeline.Stages;

/// <summary>A parsing stage gets a line of another kind, and later stages use its fields. Each line comes with the
/// label <c>stream=stderr</c>. The values are those of Promtail 3.6.7 and Alloy 1.18.1, except where a row says so.
/// </summary>
public sealed class UnexpectedInputTests
{
    private const string Time = "2024-01-02T03:04:05Z";
    private const long TimeNanoseconds = 1_704_164_645_000_000_000;
    private const string Unchanged = "= {stream=stderr}";
    private const string App = """{"level":"error","msg":"gone"}""";

    private const string Docker = "docker: {}, ";
    private const string Cri = "cri: {}, ";
    private const string Json = "json: {expressions: {stream: , m: msg}}, ";
    private const string Logfmt = "logfmt: {mapping: {stream: , m: msg}}, ";
    private const string Regex = "regex: {expression: '^(?P<stream>out)?:(?P<m>.*)'}, ";
    private const string Labels = "labels: {stream: }";
    private const string Show = "template: {source: t, template: '{{ .stream }}'}, labels: {t: }";

    [Theory]
    [InlineData(Docker + Labels, App, Unchanged)]
    [InlineData(Docker + Labels, "null", Unchanged)]
    [InlineData(Docker + Labels, "[1]", Unchanged)]
    [InlineData(Docker + Labels, "", Unchanged)]
    [InlineData(Docker + Labels, """{"Log":"x","Stream":"stdout"}""", Unchanged)]
    [InlineData(Docker + Labels, """{"log":"x","stream":null}""", "x {stream=stderr}")]
    [InlineData(Docker + Labels, """{"log":"x","stream":1,"time":2}""", "x {stream=1}")]
    [InlineData(Docker + Labels, $$"""{"stream":"orders","time":"{{Time}}"}""", "= {stream=orders} timed")]
    [InlineData(Docker + Labels, $$"""{"log":"","stream":"stdout","time":"{{Time}}"}""", " {stream=stdout} timed")]
    [InlineData(Docker + "output: {source: output}", App, Unchanged)]
    [InlineData(Docker + "structured_metadata: {stream: , output: }", App, "= {} stream=stderr")]
    [InlineData(Docker + "pack: {labels: [stream], ingest_timestamp: false}", "{}",
        """{"_entry":"{}"} {stream=stderr}""")]
    [InlineData(Docker + "tenant: {source: stream}", App, Unchanged)]
    [InlineData(Docker + "drop: {source: output, expression: '^$'}", App, Unchanged)]
    [InlineData(Docker + "timestamp: {source: timestamp, format: Unix}", """{"time":1704164645}""",
        Unchanged + " timed")]
    [InlineData(Docker + "match: {selector: '{stream=\"stderr\"}', stages: [{output: {source: stream}}]}", App,
        "stderr {stream=stderr}")]
    [InlineData(Docker + Show, App, "= {stream=stderr t=<no value>}")]
    [InlineData(Docker + Show, "text", "= {stream=stderr t=stderr}")]
    [InlineData(Cri + Labels + ", output: {source: content}", App, Unchanged)]
    [InlineData(Cri + Labels, "closing stdout", Unchanged)]
    [InlineData(Cri + Labels, "closing stdout now", Unchanged)]
    [InlineData(Cri + Labels, Time + " stdout", Unchanged)]
    [InlineData(Cri + Docker + Labels, Time + " stdout F " + App, App + " {stream=stdout} timed")]
    [InlineData(Json + Labels + ", output: {source: m}", "null", Unchanged)]
    [InlineData(Json + Labels + ", output: {source: m}", "\"text\"", Unchanged)]
    [InlineData(Json + Labels + ", output: {source: m}", """{"Stream":"a","msg":null}""", Unchanged)]
    [InlineData(Json + Labels + ", output: {source: m}", """{"stream":true,"msg":[1.0]}""", "[1] {stream=true}")]
    [InlineData(Json + "drop: {source: m}", "{}", "dropped")]
    [InlineData(Json + "drop: {source: m}", "[]", Unchanged)]
    [InlineData(Json + "drop: {source: m, value: ''}", App, Unchanged)]
    [InlineData(Json + "drop: {source: m, value: ''}", """{"msg":""}""", "dropped")]
    [InlineData(Json + "eventlogmessage: {source: m}, labels: {a: }", """{"msg":"a: b"}""", "= {a=b stream=stderr}")]
    [InlineData(Json + "replace: {source: m, expression: (.*), replace: x}, output: {source: m}", "{}", Unchanged)]
    [InlineData(Logfmt + Labels + ", output: {source: m}", App, Unchanged)]
    [InlineData(Logfmt + Labels + ", output: {source: m}", "the stream ended", "= {}")]
    [InlineData(Logfmt + Labels + ", output: {source: m}", "msg=a stream=\"open", "a {stream=stderr}")]
    [InlineData(Regex + Labels + ", output: {source: m}", App, Unchanged)]
    [InlineData(Regex + Labels + ", output: {source: m}", ":a", "a {}")]
    // The stage has a mistake with which Promtail runs.
    [InlineData("drop: {expression: '{{ .name | contains(\"noisy\") }}'}", "noisy", Unchanged)]
    [InlineData("drop: {expression: ''}", "a", "dropped")]
    [InlineData("drop: {longer_than: 0}", "a", "dropped")]
    [InlineData("drop: {longer_than: 0}", "", Unchanged)]
    [InlineData("drop: {longer_than: 0, expression: b}", "a", Unchanged)]
    [InlineData("drop: {source: ''}, " + Labels, "a", Unchanged)]
    [InlineData("sampling: {}", "a", "dropped")]
    [InlineData("replace: {expression: (a), replace: '{{ .Value'}, " + Labels, "a", Unchanged)]
    [InlineData("template: {source: stream}, " + Show, "a", "= {stream=stderr t=<no value>}")]
    [InlineData("json: {expressions: {stream: 'size(msg)', level: }}, labels: {stream: , level: }", App,
        "= {level=error stream=stderr}")]
    // Promtail loses these lines, or most of their text.
    [InlineData(Docker + Labels, """{"log":{"level":"info"},"message":"paid"}""", Unchanged)]
    [InlineData(Docker + Labels, """{"log":"","message":"paid"}""", Unchanged)]
    [InlineData(Cri + Labels, "sending stdout to a file", Unchanged)]
    [InlineData(Json + "eventlogmessage: {source: m}", "{}", Unchanged)]
    public void In_a_Promtail_file(string stages, string line, string expected)
    {
        var yaml = $$"""
            clients: [{url: http://loki/loki/api/v1/push}]
            scrape_configs: [{job_name: j, journal: {}, pipeline_stages: [{{stages}}]}]
            """;
        var text = PromtailConverter.Convert(new SourceFile("p.yaml", yaml), _ => null, false, new())!.AlloyText;
        var start = text.IndexOf("\tstage.", StringComparison.Ordinal);

        Assert.Equal(expected, Run(text[start..text.IndexOf("\n}\n", start, StringComparison.Ordinal)], line));
    }

    [Theory]
    [InlineData("docker {}", App, Unchanged)]
    [InlineData("docker {}", $$"""{"stream":"orders","time":"{{Time}}"}""", Unchanged)]
    [InlineData("docker {}", """{"log":"x","stream":"stdout","time":2}""", Unchanged)]
    [InlineData("docker {}", $$"""{"log":"x","stream":"stdout","time":"{{Time}}"}""", "x {stream=stdout} timed")]
    [InlineData("cri {}", Time + " stdout text", "text {flags=F stream=stdout} timed")]
    [InlineData("pattern { pattern = `<stream>: <output>` }", "", Unchanged)]
    [InlineData("json { regex = `.*` }", "null", Unchanged)]
    [InlineData("json { regex = `.*` }", """{"stream":null,"output":1}""", "1 {stream=stderr}")]
    [InlineData("logfmt { regex = `.*` }", App, Unchanged)]
    // Alloy removes the label from the first line, and takes "Log" for "log".
    [InlineData("docker {}", """{"log":"x"}""", "x {stream=stderr}")]
    [InlineData("docker {}", """{"Log":"x","Message":"paid"}""", Unchanged)]
    public void In_Alloy_syntax(string stage, string line, string expected)
    {
        const string Later = "stage.labels { values = {stream = ``, flags = ``} }\nstage.output { source = `output` }";

        Assert.Equal(expected, Run($"stage.{stage}\n{Later}", line));
    }

    /// <returns>The line, or = if it is unchanged; its labels and metadata; and whether its time was set.</returns>
    private static string Run(string stages, string line)
    {
        var options = Configured.Loaded<ProcessOptions>($"loki.process \"p\" {{\nforward_to = []\n{stages}\n}}");
        var rig = new StageRig([.. options.Stages]);
        using var batch = rig.Run(rig.Batch((line, "stream=stderr")));
        if (batch.Count == 0) return "dropped";
        var text = StageRig.Lines(batch).Single();
        var timed = batch[0].Timestamp == TimeNanoseconds ? "timed" : "";
        var labels = StageRig.Show(batch[0].Labels);
        return $"{(text == line ? "=" : text)} {{{labels}}} {StageRig.Metadata(batch, 0)}{timed}".TrimEnd();
    }
}

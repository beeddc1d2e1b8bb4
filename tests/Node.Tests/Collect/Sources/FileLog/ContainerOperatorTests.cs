using System.Text;
using Weir.Node.Collect.Sources.FileLog.Operators;
using Weir.Node.Collect.Sources.FileLog.Records;
using Weir.Protocol.Batches;
using Weir.Support;
using Weir.Support.Otlp;
using static Weir.Node.Tests.Collect.Sources.FileLog.FileLogRig;

namespace Weir.Node.Tests.Collect.Sources.FileLog;

/// <summary>The operator <c>container</c> of <c>otelcol.receiver.filelog</c>.</summary>
[Trait("Kind", "Slow")]
public sealed class ContainerOperatorTests
{
    private const string Container = Plain + "operators = [{ type = 'container' }]";
    private const string At = "2024-04-13T07:59:37.5Z";
    private const string Shown = "2024-04-13 07:59:37.5";
    private const string Docker = $$"""{"log":"a \"b\"\n","stream":"stderr","time":"{{At}}"}""";

    private const string Pod = "[k8s.container.name=app k8s.container.restart_count=3 k8s.namespace.name=shop "
        + "k8s.pod.name=cart-0 k8s.pod.uid=49cc7c1f-d370]";

    private static readonly ContainerOperator Any = new(true, true, false, long.MaxValue, new("c", false, true));

    [Theory]
    [InlineData("", $"{At} stdout F  a b ", $"{Pod} log.iostream=stdout logtag=F < a b> {Shown}")]
    [InlineData("", "2024-04-13T09:59:37.5+02:00 stderr F", $"{Pod} log.iostream=stderr logtag=F <> {Shown}")]
    [InlineData("", Docker, $"{Pod} log.iostream=stderr <a \"b\"\n> {Shown}")]
    [InlineData("", $$"""{"log":"a","stream":"stdout","attrs":{"k":"v"},"time":"{{At}}"}""",
        $"{Pod} attrs=(k=v) log.iostream=stdout <a> {Shown}")]
    [InlineData("", $"{At} stdout P a \n2025-01-01T00:00:00Z stdout F b",
        $"{Pod} log.iostream=stdout logtag=P <a b> {Shown}")]
    [InlineData("", "no line of a container", "<no line of a container>")]
    [InlineData("format = 'crio'", Docker, $"<{Docker}>")]
    [InlineData("format = 'docker'", $"{At} stdout F a", $"<{At} stdout F a>")]
    [InlineData("add_metadata_from_filepath = false", $"{At} stdout F a", $"log.iostream=stdout logtag=F <a> {Shown}")]
    [InlineData("on_error = 'drop'", $"x\n{At} stdout F a", $"{Pod} log.iostream=stdout logtag=F <a> {Shown}")]
    [InlineData("max_log_size = 2", $"{At} stdout P a\n{At} stdout P b\n{At} stdout F c",
        $"{Pod} log.iostream=stdout logtag=P <ab> {Shown}")]
    [InlineData("}, { type = 'json_parser'", $"{At} stdout P {{\"k\":\n{At} stdout F \"v\"}}",
        $"{Pod} k=v log.iostream=stdout logtag=P <{{\"k\":\"v\"}}> {Shown}")]
    public async Task A_line_of_a_runtime_becomes_a_record(string keys, string lines, string expected)
    {
        await using var rig = new FileLogRig();
        rig.Write(PodFile, lines + "\n");

        await rig.StartAsync(Plain + $"operators = [{{ type = 'container', {keys} }}]");

        await rig.UntilAsync(1);
        Assert.Equal(expected, rig.Described[0]);
    }

    [Theory]
    [InlineData("x")]
    [InlineData(@"\\n")]
    public async Task Parts_of_a_line_of_Docker_are_joined(string end)
    {
        await using var rig = new FileLogRig();
        var part = new string('a', 16 * 1024);
        rig.Write(PodFile, $$"""
            {"log":"{{part}}{{end}}","stream":"stdout","time":"{{At}}"}
            {"log":"{{part}}\n","stream":"stdout","time":"{{At}}"}
            {{Docker}}

            """);

        await rig.StartAsync(Container);

        await rig.UntilAsync(2);
        Assert.Equal([$"{part}{end.Replace(@"\\", @"\")}{part}\n", "a \"b\"\n"], rig.Bodies);
    }

    [Fact]
    public async Task A_path_that_is_not_a_kubelets_is_counted_and_logged_with_the_remedy()
    {
        await using var rig = new FileLogRig();
        rig.Write("a.log", Lines("stdout F a", "stdout F b"));

        await rig.StartAsync(Container);

        await rig.UntilAsync(2);
        await rig.Graph.MetricsAsync("weir_receiver_filelog_errors_total=2");
        Assert.Single(rig.Graph.Log.Lines, line => line.Contains("add_metadata_from_filepath = false"));
    }

    [Fact]
    public async Task A_kill_between_parts_doubles_no_line_of_the_other_stream()
    {
        await using var rig = new FileLogRig(new StoppedWatch());
        rig.Write(PodFile, Lines("stdout F first", "stdout P a", "stderr F between", "stderr P c"));
        await rig.StartAsync(Container);
        await rig.UntilDurableAsync(PodFile, Lines("stdout F first").Length);
        Assert.Equal(["first"], rig.Bodies);

        await rig.KillAsync();
        rig.Write(PodFile, Lines("stdout F b", "stderr F d"));
        await rig.StartAsync(Container);

        await rig.UntilDurableAsync(PodFile, new FileInfo(rig.PathOf(PodFile)).Length);
        Assert.Equal(["ab", "between", "cd"], rig.Bodies);
    }

    [Fact]
    public async Task A_line_goes_on_in_the_next_file_and_over_a_reload()
    {
        await using var rig = new FileLogRig(new StoppedWatch());
        var old = Lines("stdout F first", "stdout P a");
        rig.Write(PodFile, old);
        await rig.StartAsync(Container);
        await rig.UntilAsync(1);

        await rig.StartAsync(Container + "; attributes = { reloaded = 'yes' }");
        File.Move(rig.PathOf(PodFile), rig.PathOf(PodFile + ".20240413-075937"));
        rig.Write(PodFile, Lines("stdout F b"));

        await rig.UntilDurableAsync(PodFile, old.Length);
        Assert.Equal(["first", "ab"], rig.Bodies);
        Assert.Contains("reloaded=yes", rig.Described[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_line_whose_end_does_not_come_goes_as_it_is_and_is_counted()
    {
        var watch = new StoppedWatch();
        await using var rig = new FileLogRig(watch);
        var text = Lines("stdout P a ", "stderr F behind");
        rig.Write(PodFile, text);
        await rig.StartAsync(Container);
        await rig.UntilReadAsync(text.Length);

        watch.Advance(ContainerJoiner.WaitMax);

        await rig.UntilDurableAsync(PodFile, text.Length);
        Assert.Equal(["a ", "behind"], rig.Bodies);
        await rig.Graph.MetricsAsync("weir_receiver_filelog_cut_records_total=1");
    }

    [Fact]
    public async Task A_line_without_an_end_takes_limited_memory()
    {
        await using var rig = new FileLogRig(new StoppedWatch());
        var part = Lines("stdout P " + new string('a', 16 * 1024));
        rig.Write(PodFile, string.Concat(Enumerable.Repeat(part, RecordInlet.HeldBytesMax / part.Length + 50)));

        await rig.StartAsync(Container);

        await rig.UntilAsync(1);
        Assert.Equal(1024 * 1024, rig.Bodies[0].Length);
    }

    [Fact]
    public void Wherever_a_file_is_resumed_each_line_comes_once_and_whole() => Fuzz.Run(200, random =>
    {
        var (lines, open, expected) = (new List<string>(), new[] { "", "" }, new List<string>());
        while (lines.Count < 30 || open is not ["", ""])
        {
            var (stream, isPart) = (random.Next(2), random.Next(3) == 0);
            open[stream] += $"{lines.Count}.";
            lines.Add($"{At} {(stream == 0 ? "stdout" : "stderr")} {(isPart ? 'P' : 'F')} {lines.Count}.");
            if (isPart) continue;
            expected.Add(open[stream]);
            open[stream] = "";
        }

        var bodies = new List<string>();
        for (var durable = 0; durable < lines.Count;)
        {
            var read = lines.Skip(durable).Take(random.Next(1, lines.Count + 1));
            durable += Convert(read, bodies);
        }

        Assert.Equal(expected.Order(StringComparer.Ordinal), bodies.Order(StringComparer.Ordinal));
    });

    [Fact]
    public void A_damaged_line_is_one_record() => Fuzz.Run(2000, random =>
    {
        var valid = random.Next(2) == 0 ? Docker : $"{At} stdout F:x {new string('a', 40)}";
        var bodies = new List<string>();

        Convert(
            [Fuzz.Damage(random, valid, ["\\", "\\ud83d", "\"", " ", "{", "ä", "null"]), $"{At} stdout F z"], bodies);

        Assert.Equal(2, bodies.Count);
        Assert.Equal("z", bodies[^1]);
    });

    [Fact]
    public void A_line_allocates_nothing()
    {
        var writer = new RecordWriter();
        var maker = CreateMaker(writer);
        using var lines = BatchOf(Enumerable.Range(0, 1000).Select(i => i % 2 == 0 ? Docker : $"{At} stdout F a"));
        lines.Reserve(1024 * 1024);
        var joiner = new ContainerJoiner(Any);

        var allocated = Allocations.CountBytes(() =>
        {
            joiner.Join(lines, joiner.FindEnd(lines, 0), maker);
            writer.Finish().Dispose();
        });

        Assert.InRange(allocated, 0, lines.Count);
    }

    private static string Lines(params string[] lines) => string.Concat(lines.Select(line => $"{At} {line}\n"));

    private static LogBatch BatchOf(IEnumerable<string> lines)
    {
        var (batch, labels) = (new LogBatch(16, 1), new LabelSets().Of([KeyValuePair.Create("filename", "a")]));
        foreach (var line in lines) batch.Add(1, labels, Encoding.UTF8.GetBytes(line), 0);
        return batch;
    }

    private static RecordMaker CreateMaker(RecordWriter writer)
    {
        var plan = new RecordPlan(new OperatorList([], TimeProvider.System), new(), true, true, int.MaxValue);
        var file = new RecordOrigin("a.log", plan.Attributes);
        return new RecordMaker(plan, file, writer, new RecordEvents(new RecordingHost("t")));
    }

    /// <returns>How many lines the position passes.</returns>
    private static int Convert(IEnumerable<string> lines, List<string> bodies)
    {
        using var batch = BatchOf(lines);
        var (joiner, writer) = (new ContainerJoiner(Any), new RecordWriter());
        var end = joiner.FindEnd(batch, 0);
        joiner.Join(batch, end, CreateMaker(writer));
        using var records = writer.Finish();
        bodies.AddRange(LogsRequest.Parser.ParseFrom(records.Request).ResourceLogs
            .SelectMany(resource => resource.ScopeLogs[0].LogRecords).Select(record => record.Body.StringValue));
        return end;
    }
}

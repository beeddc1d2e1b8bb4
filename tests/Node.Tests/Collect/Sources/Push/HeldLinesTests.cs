using System.Net;
using System.Text;
using Weir.Node.Application.Wiring;
using Weir.Node.Collect.OpenTelemetry.Receiving;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.Deliver.Spool;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Process;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Push;

/// <summary>Acknowledged lines that a stage holds, in a node with a real spool whose configuration changes.</summary>
[Trait("Kind", "Slow")]
public sealed class HeldLinesTests : IDisposable
{
    private const string Join = "stage.multiline {\n firstline = \"^E\"\n max_wait_time = \"1h\"\n }\n";
    private const string Redact = "stage.replace {\n expression = \"(secret)\"\n replace = \"***\"\n }\n";
    private const string Colors = "stage.decolorize { }\n";
    private const string Out = "loki.write.out.receiver";
    private const string First = "loki.process.first.receiver";
    private const string Second = "loki.process.second.receiver";

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-held-").FullName;
    private readonly ConfigurationReader _reader = new(Stability.Experimental, new ConfigurationFormat());
    private readonly ScriptedPushClient _loki = new();
    private readonly HttpClient _client = new() { Timeout = Signals.Patience };
    private readonly RecordingLog _log = new();
    private NodeEvents _events = null!;
    private BuiltNode _node = null!;

    private IEnumerable<ReceivedEntry> Entries => _loki.Pushes.SelectMany(push => push.Entries);

    private IEnumerable<string> Lines => Entries.Select(entry => entry.Line);

    public void Dispose()
    {
        _client.Dispose();
        _loki.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_restored_entry_keeps_its_tenant_metadata_values_and_line_count()
    {
        var text = Api(First) + Process("first", """
            stage.regex { expression = "^E (?P<user>\\w+) (?P<trace>\\w+)" }
            stage.structured_metadata { values = { trace = "" } }
            stage.tenant { value = "shop" }
            stage.multiline {
              firstline     = "^E"
              max_lines     = 3
              max_wait_time = "1h"
            }
            stage.labels { values = { user = "" } }

            """);
        await RunAsync(text, () => PushAsync("E ann t1", "at a"));

        await RunAsync(text, () => PushAsync("at b"));

        var entry = Assert.Single(Entries);
        Assert.Equal("E ann t1\nat a\nat b", entry.Line);
        Assert.Equal(("shop", """{"trace":"t1"}"""), (entry.Tenant, entry.Metadata));
        Assert.Contains("user=\"ann\"", entry.Stream, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Join + Colors + Redact, "first", "E ***\nat a")]
    [InlineData(Redact + Join, "first", "E ***\nat a")]
    [InlineData(Redact + Join, "renamed", "E ***\nat a")]
    [InlineData(Redact, "first", "E ***|at a|E next")]
    [InlineData("", "first", "E secret|at a|E next")]
    public async Task After_a_restart_held_lines_pass_the_new_stages(string stages, string name, string expected)
    {
        await RunAsync(Api(First) + Process("first", Join + Redact), () => PushAsync("E secret"));
        Assert.Empty(Lines);

        await RunAsync(Api($"loki.process.{name}.receiver") + Process(name, stages), () => PushAsync("at a", "E next"));

        Assert.Equal(expected.Split('|'), Lines);
    }

    [Fact]
    public async Task Unchanged_stages_before_the_holding_one_are_not_applied_twice()
    {
        const string Mark = "stage.replace {\n expression = \"(!)\"\n replace = \"!!\"\n }\n";
        await RunAsync(Api(First) + Process("first", Mark + Join), () => PushAsync("E !"));

        await RunAsync(Api(First) + Process("first", Mark + Join.Replace("1h", "1ms")), () => ArrivedAsync(1));

        Assert.Equal(["E !!"], Lines);
    }

    [Fact]
    public async Task Lines_of_a_renamed_component_behind_an_otlp_receiver_are_delivered()
    {
        await RunAsync(Otlp(First) + Process("first", Join.Replace("^E", ".") + Redact), ExportAsync);

        await RunAsync(Otlp(Second) + Process("second", Redact), () => ArrivedAsync(1));

        Assert.Equal(["""{"body":"***"}"""], Lines);
    }

    [Fact]
    public async Task Logs_behind_a_tail_sampler_are_released_when_their_wait_is_over()
    {
        const string Sampler = """
            otelcol.processor.tail_sampling "all" {
              policy {
                name = "all"
                type = "always_sample"
              }
              output { logs = [otelcol.exporter.loki.lines.input] }
            }

            """;
        var text = Otlp(First).Replace("otelcol.exporter.loki.lines", "otelcol.processor.tail_sampling.all") + Sampler;

        await RunAsync(text + Process("first", Join.Replace("^E", ".").Replace("1h", "1ms")), async () =>
        {
            await ExportAsync();
            await ArrivedAsync(1);
        });

        Assert.Equal(["""{"body":"secret"}"""], Lines);
    }

    [Fact]
    public async Task Lines_stay_stored_without_their_source_and_component_until_one_of_them_is_back()
    {
        await RunAsync(Api(First) + Process("first", Join + Redact), () => PushAsync("E secret"));

        await RunAsync("", async () =>
        {
            await _log.SeenAsync("held_by=loki.process.first");
            Assert.Empty(Lines);
            await LoadAsync(Process("first", Join + Redact));
            await ArrivedAsync(1);
        });

        Assert.Equal(["E ***"], Lines);
        AssertErased();
    }

    [Theory]
    [InlineData(Join + Colors + Redact, "E ***\nat a")]
    [InlineData(Colors + Join + Redact, "E ***\nat a")]
    [InlineData(Redact + Join, "E ***|at a")]
    [InlineData("", "E ***|at a|E next")]
    public async Task After_a_reload_held_lines_pass_either_the_old_or_the_new_stages(string stages, string expected)
    {
        await RunAsync(Api(First) + Process("first", Join + Redact), async () =>
        {
            await PushAsync("E secret");
            await LoadAsync(Api(First) + Process("first", stages));
            await PushAsync("at a", "E next");
        });

        Assert.Equal(expected.Split('|'), Lines);
        AssertErased();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_redaction_that_a_reload_adds_or_moves_applies_without_another_push(bool isMoved)
    {
        var before = isMoved ? Process("first", Join, Second) + Process("second", Redact) : Process("first", Join);
        var brief = Join.Replace("1h", "1ms");
        await RunAsync(Api(First) + before, async () =>
        {
            await PushAsync("E secret");
            await LoadAsync(Api(First) + Process("first", isMoved ? Redact + brief : brief + Redact));
            await ArrivedAsync(1);
        });

        Assert.Equal(["E ***"], Lines);
        AssertErased();
    }

    [Fact]
    public async Task Held_lines_leave_renamed_components_before_these_stop()
    {
        const string Former =
            "loki.write \"former\" {\n endpoint {\n url = \"http://127.0.0.1:1/loki/api/v1/push\"\n }\n }\n";
        await RunAsync(Api(First) + Process("first", Join + Redact, "loki.write.former.receiver") + Former, async () =>
        {
            await PushAsync("E secret");
            await LoadAsync(Api(Second) + Process("second", Join));
            Assert.Equal(["E ***"], Lines);
        });

        Assert.DoesNotContain(_log.Lines, line => line.Contains("faults_in_a_row", StringComparison.Ordinal));
        AssertErased();
    }

    [Fact]
    public async Task A_push_passes_a_rate_limit_in_parts_and_is_answered_after_the_last()
    {
        string[] lines = ["E 1", "a", "b", "E 2", "c", "E 3"];
        var text = Api(First) + Process("first", "stage.limit {\n rate = 20\n burst = 2\n }\n" + Join);
        await RunAsync(text, async () =>
        {
            await PushAsync(lines);
            Assert.InRange(_node.Delivery.Positions.Find(new("loki.source.api.in", "pushes"))!.Offset, 2, 100);
        });

        await RunAsync(text, () => PushAsync("d", "E 4"));

        Assert.Equal(["E 1\na\nb", "E 2\nc", "E 3\nd"], Lines);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_source_that_does_not_come_back_releases_its_lines(bool isDrained)
    {
        await RunAsync(Api(First) + Process("first", Join + Redact), async () =>
        {
            await PushAsync("E secret");
            if (isDrained) _events.IsLeaving = true;
            else await LoadAsync("");
        });

        Assert.Equal(["E ***"], Lines);
        AssertErased();
    }

    [Fact]
    public async Task Each_branch_gets_its_own_entry_once()
    {
        // The second component is reached twice, and the direct branch holds nothing.
        var text = Api($"{Out}, {First}, {Second}") + Process("first", Redact, Second) + Process("second", Join);
        await RunAsync(text, () => PushAsync("E secret"));
        await RunAsync(text, () => PushAsync("at a"));

        await RunAsync(text, () => PushAsync("E next"));

        Assert.Equal(["E secret", "at a", "E next", "E ***\nat a", "E secret\nat a"], Lines);
    }

    [Fact]
    public async Task A_held_entry_that_a_later_stage_drops_is_erased()
    {
        var text = Api(First) + Process("first", Join + "stage.drop { expression = \"secret\" }\n");

        await RunAsync(text, async () =>
        {
            await PushAsync("E secret");
            await PushAsync("E next");
        });

        Assert.Empty(Lines);
        AssertErased();
    }

    [Fact]
    public async Task Above_the_limit_all_held_lines_are_released()
    {
        // Each extracted value is another copy of the line.
        const int Copies = 32;
        var values = string.Concat(Enumerable.Range(0, Copies).Select(i => $"(?P<v{i}>"))
            + ".*" + new string(')', Copies);
        var stages = "stage.regex { expression = \"^E(?P<id>.)\" }\n stage.labels { values = { id = \"\" } }\n"
            + $"stage.regex {{ expression = \"{values}\" }}\n{Join}";
        var filler = new string('x', HeldLines.BytesMax / Copies / 6);

        await RunAsync(Api(First) + Process("first", stages), async () =>
        {
            for (var i = 0; i < 5; i++) await PushAsync($"E{i}{filler}");
            Assert.Empty(Lines);
            await PushAsync($"E5{filler}");
        });

        Assert.Equal(6, Lines.Count());
        Assert.False(HeldFile.HasContent(_folder));
    }

    [Fact]
    public async Task A_pipeline_that_holds_nothing_creates_no_file()
    {
        await RunAsync(Api(First) + Process("first", Join), () => PushAsync("no first line"));

        Assert.Equal(["no first line"], Lines);
        Assert.False(File.Exists(Path.Combine(_folder, HeldFile.FileName)));
    }

    private static string Api(string receivers) => $$"""
        loki.source.api "in" {
          http {
            listen_address = "127.0.0.1"
            listen_port    = 0
          }
          forward_to = [{{receivers}}]
        }

        """;

    private static string Otlp(string receiver) => $$"""
        otelcol.receiver.otlp "in" {
          http { endpoint = "127.0.0.1:0" }
          output { logs = [otelcol.exporter.loki.lines.input] }
        }
        otelcol.exporter.loki "lines" { forward_to = [{{receiver}}] }

        """;

    private static string Process(string name, string stages, string receiver = Out) =>
        $"loki.process \"{name}\" {{\n forward_to = [{receiver}]\n {stages} }}\n";

    private static async Task<T> UntilAsync<T>(Func<T?> find)
        where T : class
    {
        using var patience = new CancellationTokenSource(Signals.Patience);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (true)
        {
            if (find() is { } found) return found;
            await timer.WaitForNextTickAsync(patience.Token);
        }
    }

    /// <summary>Starts a node, and stops it normally, which delivers its backlog.</summary>
    private async Task RunAsync(string text, Func<Task> use)
    {
        _events = new NodeEvents(_log, new MetricRegistry());
        var log = new ProcessLog(TextWriter.Null, TimeProvider.System);
        var builder = new NodeBuilder(log, _events, new SpoolOptions { Directory = _folder })
        {
            OpenEndpoint = (_, _) => _loki,
        };
        await builder.BuildAsync(async node =>
        {
            using var stop = new CancellationTokenSource();
            _node = node;
            await node.Delivery.StartAsync(stop.Token);
            await LoadAsync(text);
            var running = node.RunAsync(stop.Token);
            await use();
            await stop.CancelAsync();
            await running;
            return 0;
        });
    }

    private async Task LoadAsync(string text)
    {
        const string Write =
            "loki.write \"out\" {\n endpoint {\n url = \"http://127.0.0.1:1/loki/api/v1/push\"\n }\n }";
        var read = _reader.Read([new SourceFile("main.alloy", text + Write)]);
        Assert.Empty(read.Plans is null ? read.Errors : await _node.Graph.LoadAsync(read.Plan, default));
    }

    private T? FindStatus<T>() => _node.Graph.Components.Select(one => one.Status).OfType<T>().FirstOrDefault();

    private async Task PushAsync(params string[] lines) => await PostAsync(
        new Uri(await UntilAsync(() => FindStatus<ApiStatus>()?.Address), "/loki/api/v1/raw"),
        string.Join('\n', lines));

    private async Task ExportAsync() => await PostAsync(
        new Uri(await UntilAsync(() => FindStatus<OtlpStatus>()?.Http), "/v1/logs"),
        """{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"secret"}}]}]}]}""");

    private async Task PostAsync(Uri url, string body)
    {
        using var content = new StringContent(body, Encoding.UTF8, "application/json");
        using var answer = await _client.PostAsync(url, content);
        Assert.True(answer.StatusCode is HttpStatusCode.OK or HttpStatusCode.NoContent, $"{answer.StatusCode}");
    }

    private Task<string> ArrivedAsync(int count) => UntilAsync(() => Lines.ElementAtOrDefault(count - 1));

    private void AssertErased() => Assert.All(Directory.GetFiles(_folder, "*", SearchOption.AllDirectories), path =>
        Assert.DoesNotContain("E secret", File.ReadAllText(path, Encoding.Latin1), StringComparison.Ordinal));
}

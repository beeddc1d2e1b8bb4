using System.Text;
using System.Text.Json;
using Weir.EndToEnd.Tests.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Listeners;

/// <summary>Every source that acknowledges, with every stage that holds lines, in a real node.</summary>
public sealed class HeldLinesTests(ITestOutputHelper output) : IDisposable
{
    private const string Password = "hunter2";
    private const string Multiline = "stage.multiline {\n firstline = \"^first\"\n max_wait_time = \"1h\"\n }";

    private static readonly string[] Sources =
        ["loki.source.api", "otelcol.receiver.otlp", "loki.source.heroku", "loki.source.awsfirehose", "faro.receiver"];

    private static readonly Dictionary<string, string> Stages = new()
    {
        ["multiline"] = Multiline,
        ["cri"] = "stage.cri { }",
        ["cri_multiline"] = $"stage.cri {{ }}\n{Multiline}",
        ["nested_multiline"] = $"stage.match {{\n selector = `{{pipeline=~\".+\"}}`\n {Multiline}\n }}",
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-held-").FullName;
    private readonly HttpClient _client = new();

    private enum Interruption
    {
        Stop,
        Kill,
        Reload,
    }

    public void Dispose()
    {
        _client.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Acknowledged_lines_arrive_whole_and_once_across_a_stop_a_kill_and_a_reload()
    {
        var seed = Environment.TickCount;
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var interruptions = Enum.GetValues<Interruption>();
        random.Shuffle(interruptions);
        Sender[] senders =
        [
            .. Sources.SelectMany(source => Stages.Keys.Select(
                stages => new Sender(source, stages, interruptions.Length + 1, new Random(random.Next())))),
        ];
        await using var sink = await LokiSink.StartAsync();
        var (file, storage) = (Path.Combine(_folder, "config.alloy"), Path.Combine(_folder, "data"));
        await File.WriteAllTextAsync(file, Configure(senders, sink.PushUrl, "before the reload"));
        var weir = WeirProcess.Start(file, storage);
        try
        {
            foreach (var interruption in interruptions)
            {
                await Task.WhenAll(senders.Select(sender => sender.SendPartAsync(_client, weir)));
                if (interruption == Interruption.Reload)
                {
                    await File.WriteAllTextAsync(file, Configure(senders, sink.PushUrl, "after the reload"));
                    using var answer = await _client.PostAsync(new Uri(await weir.AddressAsync(), "/-/reload"), null);
                    answer.EnsureSuccessStatusCode();
                    continue;
                }

                if (interruption == Interruption.Stop) Assert.Equal(0, await weir.StopAsync());
                await weir.DisposeAsync();
                weir = WeirProcess.Start(file, storage);
            }

            await Task.WhenAll(senders.Select(sender => sender.SendPartAsync(_client, weir)));
            var (read, delivered) = await weir.BalanceAsync();

            foreach (var sender in senders)
            {
                var arrivals = sink.Arrivals.Where(
                    one => one.Stream.Contains($"pipeline=\"{sender.Name}\"", StringComparison.Ordinal));
                Assert.Equal(sender.Expected, arrivals.Select(one => one.Line));
            }

            Assert.Equal([sink.Count, sink.Count], new[] { read, delivered });
            Assert.Equal(0, await weir.StopAsync());
        }
        finally
        {
            await weir.DisposeAsync();
        }

        Assert.All(Directory.GetFiles(storage, "*", SearchOption.AllDirectories), path =>
            Assert.DoesNotContain(Password, File.ReadAllText(path, Encoding.Latin1), StringComparison.Ordinal));
    }

    /// <summary>The first two stages remove what each source wraps around a line.</summary>
    private static string Configure(Sender[] senders, Uri sink, string unwanted) =>
        $"loki.write \"out\" {{\n endpoint {{\n url = \"{sink}\"\n }}\n }}\n"
        + string.Concat(senders.Select(one => $$"""
            {{one.Block}}
            loki.process "{{one.Name}}" {
              forward_to = [loki.write.out.receiver]
              stage.regex { expression = "@@(?P<text>.*)@@" }
              stage.output { source = "text" }
              stage.static_labels { values = { pipeline = "{{one.Name}}" } }
              {{Stages[one.Holder]}}
              stage.replace {
                expression = "({{Password}})"
                replace    = "***"
              }
              stage.drop { expression = "{{unwanted}}" }
            }

            """));

    /// <summary>Sends its lines in parts, one request at a time. Each part but the last ends inside an entry.</summary>
    private sealed class Sender
    {
        private readonly string _source;
        private readonly Random _random;
        private readonly Queue<List<string>> _parts = new();

        public Sender(string source, string holder, int parts, Random random)
        {
            (_source, Holder, _random) = (source, holder, random);
            var joins = holder.EndsWith("multiline", StringComparison.Ordinal);
            var part = new List<string>();
            for (var entry = 0; entry < parts * 2; entry++)
            {
                string[] lines =
                [
                    .. Enumerable.Range(0, joins ? random.Next(2, 5) : 1)
                        .Select(i => $"{(i == 0 ? "first" : "at")}-{Name}-{entry}-{i}-{Password}-end"),
                ];
                Expected.Add(string.Join('\n', lines).Replace(Password, "***", StringComparison.Ordinal));
                string[] records = [.. lines.SelectMany(Split)];
                var cut = entry % 2 == 1 && _parts.Count < parts - 1 ? random.Next(1, records.Length) : 0;
                part.AddRange(records[..cut]);
                if (cut > 0)
                {
                    _parts.Enqueue(part);
                    part = [];
                }

                part.AddRange(records[cut..]);
            }

            _parts.Enqueue(joins ? [.. part, .. Split("first line of an entry that stays held")] : part);
        }

        public string Holder { get; }

        public string Name => $"{_source.Split('.')[^1]}_{Holder}";

        public List<string> Expected { get; } = [];

        public string Block => _source switch
        {
            "otelcol.receiver.otlp" => $$"""
                otelcol.receiver.otlp "{{Name}}" {
                  http { endpoint = "127.0.0.1:0" }
                  output { logs = [otelcol.exporter.loki.{{Name}}.input] }
                }
                otelcol.exporter.loki "{{Name}}" { forward_to = [loki.process.{{Name}}.receiver] }
                """,
            "faro.receiver" => $$"""
                faro.receiver "{{Name}}" {
                  server { listen_port = 0 }
                  output { logs = [loki.process.{{Name}}.receiver] }
                }
                """,
            _ => $$"""
                {{_source}} "{{Name}}" {
                  http {
                    listen_address = "127.0.0.1"
                    listen_port    = 0
                  }
                  forward_to = [loki.process.{{Name}}.receiver]
                }
                """,
        };

        public async Task SendPartAsync(HttpClient client, WeirProcess weir)
        {
            var address = await weir.ListenerAsync($"{_source}.{Name}");
            foreach (var records in _parts.Dequeue().Chunk(_random.Next(1, 5)))
            {
                var (path, body) = Encode([.. records.Select(record => $"@@{record}@@")]);
                using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(address, path));
                request.Content = new StringContent(body, Encoding.UTF8, "application/json");
                request.Headers.Add("X-Amz-Firehose-Request-Id", "1");
                using var answer = await client.SendAsync(request);
                Assert.True(answer.IsSuccessStatusCode, $"{Name}: {answer.StatusCode}\n{weir.Log}");
            }
        }

        private string[] Split(string line)
        {
            if (!Holder.StartsWith("cri", StringComparison.Ordinal)) return [line];
            var prefix = $"{TimeProvider.System.GetUtcNow().UtcDateTime:O} stdout";
            var at = _random.Next(line.Length - 4, line.Length);
            return [$"{prefix} P {line[..at]}", $"{prefix} F {line[at..]}"];
        }

        private (string Path, string Body) Encode(string[] lines) => _source switch
        {
            "loki.source.api" => ("/loki/api/v1/raw", string.Join('\n', lines)),
            "loki.source.heroku" => ("/heroku/api/v1/drain", string.Concat(lines
                .Select(line => $"<40>1 2026-01-01T00:00:00Z host app web.1 - {line}\n")
                .Select(message => $"{message.Length} {message}"))),
            "loki.source.awsfirehose" => ("/awsfirehose/api/v1/push", JsonSerializer.Serialize(new
            {
                requestId = "1", timestamp = 1,
                records = lines.Select(one => new { data = Encoding.UTF8.GetBytes(one) }),
            })),
            "faro.receiver" =>
                ("/collect", JsonSerializer.Serialize(new { logs = lines.Select(message => new { message }) })),
            _ => ("/v1/logs", """{"resourceLogs":[{"scopeLogs":[{"logRecords":"""
                + JsonSerializer.Serialize(lines.Select(line => new { body = new { stringValue = line } })) + "}]}]}"),
        };
    }
}

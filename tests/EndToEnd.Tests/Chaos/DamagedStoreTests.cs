using System.Text;
using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Chaos;

/// <summary>A node whose store is damaged starts and delivers, to its store and to another endpoint. No answer has a
/// wrong line, and an answer that lacks lines says so.</summary>
public sealed class DamagedStoreTests : SinkTrial
{
    private const int PageBytes = 4096;
    private const int NewLines = 20;

    private readonly List<string> _stored = [];

    public enum Damage { Pages, Truncation, LogOfAnotherMoment }

    private string StorePath => Path.Combine(Data, "store.db");

    [Theory]
    [InlineData(Damage.Pages)]
    [InlineData(Damage.Truncation)]
    [InlineData(Damage.LogOfAnotherMoment)]
    public async Task A_node_with_a_damaged_store_delivers_and_its_answers_are_right_or_partial(Damage damage)
    {
        var moments = RecordMoments();
        for (var seed = 1; seed <= Fuzz.Seeds(1, 12); seed++)
        {
            var files = Apply(damage, moments, new Random(seed));
            Directory.Delete(Data, recursive: true);
            Directory.CreateDirectory(Data);
            await File.WriteAllBytesAsync(StorePath, files.File);
            await File.WriteAllBytesAsync(StorePath + "-wal", files.Log);

            var isCopy = (seed + (int)damage) % 2 == 0;
            var failure = await Record.ExceptionAsync(() => RunNodeAsync(seed, isCopy, _stored[..files.Lines]));

            Assert.True(failure is null, $"seed {seed}: {failure}");
        }
    }

    private static Moment Apply(Damage damage, List<Moment> moments, Random random)
    {
        var last = moments[^1];
        var earlier = moments[random.Next(moments.Count - 2)];
        if (damage == Damage.Truncation) return last with { File = last.File[..random.Next(last.File.Length)] };
        if (damage == Damage.LogOfAnotherMoment)
        {
            // A file alone has the lines of the previous moment.
            return random.Next(2) == 0
                ? last with { File = earlier.File } : new Moment(last.File, earlier.Log, moments[^2].Lines);
        }

        var file = last.File.ToArray();
        for (var count = random.Next(3, 9); count > 0; count--)
            random.NextBytes(file.AsSpan(random.Next(file.Length / PageBytes) * PageBytes, PageBytes));
        return last with { File = file };
    }

    private static async Task<Answer> SearchAsync(HttpClient client, string job)
    {
        var answer = JsonNode.Parse(await client.GetStringAsync($"api/v1/logs?filter=job={job}&limit=5000"))!;
        var lines = answer["lines"]!.AsArray().Select(line => (string)line!["line"]!);
        return new Answer([.. lines], (bool)answer["searched"]!["is_partial"]!);
    }

    private static async Task<Answer> QueryAsync(HttpClient client, string job)
    {
        var query = Uri.EscapeDataString($"{{job=\"{job}\"}}");
        var answer = JsonNode.Parse(
            await client.GetStringAsync($"loki/api/v1/query_range?query={query}&since=1d&limit=5000"))!;
        var values = answer["data"]!["result"]!.AsArray().SelectMany(stream => stream!["values"]!.AsArray());
        return new Answer([.. values.Select(value => (string)value![1]!)], answer["warnings"] is not null);
    }

    /// <returns>Whether an answer lacks lines.</returns>
    private static async Task<bool> CheckAnswersAsync(HttpClient client, List<string> expected)
    {
        Answer[] answers = [await SearchAsync(client, "old"), await QueryAsync(client, "old")];
        foreach (var answer in answers)
        {
            Assert.Empty(answer.Lines.Except(expected));
            Assert.Distinct(answer.Lines);
            if (!answer.IsPartial) Assert.Equal(expected.Count, answer.Lines.Count);
        }

        return answers[^1].Lines.Count < expected.Count;
    }

    /// <summary>Each moment has a log with the pushes and merges since the previous one.</summary>
    private List<Moment> RecordMoments()
    {
        Directory.CreateDirectory(Data);
        var labels = new LabelSets();
        var limits = new StoreLimits(LogStore.BytesMaxDefault) { BlockBytes = 32 << 10 };
        using var store = new LogStore(StorePath, labels, limits);
        var random = new Random(1);
        var start = UnixNanoseconds.Of(TimeProvider.System.GetUtcNow().AddHours(-1));
        var moments = new List<Moment>();
        for (var moment = 0; moment < 6; moment++)
        {
            store.Catalog.UseFile(file => file.Checkpoint());
            for (var push = 0; push < 50; push++)
            {
                _stored.Add($"line {_stored.Count} {random.GetHexString(1500)}");
                var value = $"""["{start + _stored.Count * UnixNanoseconds.PerSecond}","{_stored[^1]}"]""";
                var json = $$"""{"streams":[{"stream":{"job":"old"},"values":[{{value}}]}]}""";
                store.Add(StoreRoutes.DefaultTenant, new PushDecoder(labels).DecodeJson(Encoding.UTF8.GetBytes(json)));
            }

            store.Maintenance.Run();
            var file = File.ReadAllBytes(StorePath);
            // The zeros at the end are reserved disk space.
            var pages = Array.FindLastIndex(file, value => value != 0) / PageBytes + 1;
            moments.Add(new Moment(file[..(pages * PageBytes)], File.ReadAllBytes(StorePath + "-wal"), _stored.Count));
        }

        return moments;
    }

    /// <param name="isCopy">The store is the local copy, and otherwise a second endpoint.</param>
    private async Task RunNodeAsync(int seed, bool isCopy, List<string> expected)
    {
        var written = Enumerable.Range(0, NewLines).Select(number => $"seed {seed}, line {number}").ToList();
        await File.WriteAllLinesAsync(Path.Combine(Folder, "app.log"), written);
        var address = $"127.0.0.1:{LoopbackPort.Pick()}";
        var own = isCopy ? "" : $$"""endpoint { url = "http://{{address}}/loki/api/v1/push" }""";
        var configuration = Configure(
            $$"""
            loki.source.file "app" {
              targets    = [{ __path__ = "{{Folder}}/app.log", job = "new" }]
              forward_to = [loki.write.both.receiver]
            }
            loki.write "both" {
              endpoint { url = "{{Sink.PushUrl}}" }
              {{own}}
            }
            """);
        await using var weir = WeirProcess.Run(
            "run", configuration, "--storage.path", Data, "--server.http.listen-addr", address, "--store.enabled",
            isCopy ? "--store.copy=3d" : "--store.max-bytes=1GiB");
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };

        await CheckAnswersAsync(client, expected);
        await Sink.WaitAsync(
            arrivals => !written.Except(arrivals.Select(arrival => arrival.Line)).Any(), Eventually.Patience,
            "the new lines at the other endpoint");
        await Eventually.SeeAsync(
            "the new lines in the store", () => QueryAsync(client, "new"), answer => answer.Lines.Count == NewLines);
        if (await CheckAnswersAsync(client, expected)) await weir.ShowsProblemAsync("node.store_");
        Assert.Equal(0, await weir.StopAsync());
    }

    /// <param name="Lines">How many of the stored lines the files should have.</param>
    private sealed record Moment(byte[] File, byte[] Log, int Lines);

    private sealed record Answer(List<string> Lines, bool IsPartial);
}

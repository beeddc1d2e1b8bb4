using System.IO.Compression;
using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Releases;

/// <summary>A node with the storage folder that a release has left, and the log file that belongs to it.</summary>
/// <remarks>The release has read <see cref="Lines"/> lines. Each went to the embedded store and to three tenants: the
/// endpoint has taken those of one, failed for those of another, and refused those of the third.</remarks>
internal sealed class ReleasedNode : IAsyncDisposable
{
    public const int Lines = 20;

    private static readonly string[] Tenants = ["delivered", "waiting", "refused"];

    /// <summary>The node's clock says this whenever the test runs: the ledger forgets after 30 days.</summary>
    private static readonly DateTimeOffset WrittenAt = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-release-").FullName;
    private readonly int _port = LoopbackPort.Pick();

    private ReleasedNode(LokiSink sink) =>
        (Sink, Client) = (sink, new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{_port}") });

    public LokiSink Sink { get; }

    public HttpClient Client { get; }

    public WeirProcess Process { get; private set; } = null!;

    public string LogFile => Path.Combine(_folder, "app.log");

    /// <summary>Lets a release write its storage folder, and packs it.</summary>
    public static async Task RecordAsync(string program, string release)
    {
        await using var node = new ReleasedNode(await LokiSink.StartAsync());
        node.Sink.MoodOf = MoodInTrouble;
        await File.WriteAllLinesAsync(node.LogFile, LinesFrom(0));
        await node.StartAsync(program, WrittenAt);
        await node.StoredAsync(Lines);
        await node.ArrivedAsync("delivered", Lines);
        await node.ShowsAsync("/api/v1/deadletters", letters => letters.AsArray().Count > 0);
        Assert.Equal(0, await node.Process.StopAsync());

        File.Delete(Path.Combine(node._folder, "config.alloy"));
        File.Delete(ArchiveOf(release));
        await ZipFile.CreateFromDirectoryAsync(node._folder, ArchiveOf(release));
    }

    /// <summary>Starts a program on the folder of a release, ten minutes after that has ended. The log has as many
    /// lines again by then.</summary>
    /// <param name="moodOf">How the endpoint answers each tenant.</param>
    public static async Task<ReleasedNode> OpenAsync(string program, string release, Func<string, SinkMood> moodOf)
    {
        var node = new ReleasedNode(await LokiSink.StartAsync());
        node.Sink.MoodOf = moodOf;
        // The lines have no dates, so the log counts as a copy only if it was modified before it was created.
        var written = TimeProvider.System.GetUtcNow().UtcDateTime.AddSeconds(-0.5);
        await ZipFile.ExtractToDirectoryAsync(ArchiveOf(release), node._folder);
        await File.AppendAllLinesAsync(node.LogFile, LinesFrom(Lines));
        File.SetLastWriteTimeUtc(node.LogFile, written);
        await node.StartAsync(program, WrittenAt.AddMinutes(10));
        return node;
    }

    public static SinkMood MoodInTrouble(string tenant) =>
        tenant switch { "waiting" => SinkMood.Fail, "refused" => SinkMood.Refuse, _ => SinkMood.Accept };

    public static IEnumerable<string> LinesFrom(int from, int count = Lines) =>
        Enumerable.Range(from, count).Select(number => $"line {number:00} of the shop, long enough to tell it by");

    /// <returns>All lines of the tenant, once there are so many.</returns>
    public async Task<IEnumerable<string>> ArrivedAsync(string tenant, int lines)
    {
        var arrived = Sink.Arrivals.Where(arrival => arrival.Tenant == tenant).Select(arrival => arrival.Line);
        await Sink.WaitAsync(() => arrived.Count() >= lines, Eventually.Patience, () => $"{tenant}:\n{Process.Log}");
        return arrived;
    }

    /// <returns>All lines of the embedded store, once there are so many.</returns>
    public async Task<IEnumerable<string>> StoredAsync(int lines) => LinesOf(await ShowsAsync(
        "/loki/api/v1/query_range?direction=forward&query={job=\"shop\"}", answer => LinesOf(answer).Count() >= lines));

    public Task<JsonNode> ShowsAsync(string path, Func<JsonNode, bool> holds) =>
        Eventually.SeeAsync(path, async () => JsonNode.Parse(await Client.GetStringAsync(path))!, holds);

    public async ValueTask DisposeAsync()
    {
        await Process.DisposeAsync();
        await Sink.DisposeAsync();
        Client.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static string ArchiveOf(string release) => Path.Combine(LastRelease.Folder, "storage", $"{release}.zip");

    private static IEnumerable<string> LinesOf(JsonNode answer) => answer["data"]!["result"]!.AsArray()
        .SelectMany(stream => stream!["values"]!.AsArray()).Select(value => (string)value![1]!);

    private async Task StartAsync(string program, DateTimeOffset now)
    {
        var endpoints = Tenants.Select(tenant => $$"""
            endpoint {
              name      = "{{tenant}}"
              url       = "{{Sink.PushUrl}}"
              tenant_id = "{{tenant}}"
            }
            """);
        // A position has the path of its file. This one is the same in every folder.
        await File.WriteAllTextAsync(Path.Combine(_folder, "config.alloy"), $$"""
            loki.source.file "app" {
              targets    = [{ __path__ = "/proc/self/cwd/app.log", job = "shop" }]
              forward_to = [loki.write.sink.receiver, loki.write.store.receiver]
            }
            loki.write "sink" {
              {{string.Join('\n', endpoints)}}
            }
            loki.write "store" {
              endpoint {
                name = "store"
                url  = "{{Client.BaseAddress}}loki/api/v1/push"
              }
            }
            """);
        var offset = (long)(now - TimeProvider.System.GetUtcNow()).TotalSeconds;
        Process = WeirProcess.RunAs("env", _folder, [
            .. FleetNode.ClockOf($"{offset:+0;-0}"), program, "run", "config.alloy", "--storage.path=data",
            "--store.enabled", "--cluster.node-name=shop", $"--server.http.listen-addr=127.0.0.1:{_port}"]);
        await Process.AddressAsync();
    }
}

using System.Net;
using System.Text.Json;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Chaos;

/// <summary>A node whose disk is full, for real: its storage is a tmpfs of some mebibytes.</summary>
[Needs(Need.Root)]
public sealed class FullDiskTests(ITestOutputHelper output) : NumberedTrial(output)
{
    private const string DiskIsFull = "spool.disk_full";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    private readonly TinyDisk _disk = new(mebibytes: 48);

    [Fact]
    public async Task Delivery_goes_on_by_itself_on_a_full_disk_and_after_a_kill_and_a_start_on_it()
    {
        const int Lines = 300_000;
        Sink.Census = new LineCensus(2 * Lines);
        Sink.Mood = () => SinkMood.Fail;
        var configuration = ConfigureFiles("", Sink);
        await using (var weir = WeirProcess.Start(configuration, _disk.Folder))
        {
            await weir.AddressAsync();
            _disk.Fill(blocksLeft: 2560); // 10 MiB: the lines take more, one commit takes less
            Log.Append(Path.Combine(Folder, "a.log"), Lines);
            await weir.SaidAsync(DiskIsFull);
            _disk.Fill();
            var (health, blocked) = (await HealthAsync(weir), await SourceAsync(weir));

            Assert.Equal(HttpStatusCode.InternalServerError, health.Status);
            Assert.Contains("spool: ", health.Text, StringComparison.Ordinal);
            Assert.Equal("blocked", blocked.GetProperty("health").GetProperty("state").GetString());
            var position = blocked.GetProperty("status")[0].GetProperty("position").GetInt64();
            Assert.InRange(position, 1, new FileInfo(Path.Combine(Folder, "a.log")).Length - 1);
            await weir.KillAsync();
        }

        await using var next = WeirProcess.Start(configuration, _disk.Folder);
        await next.AddressAsync();
        Sink.Mood = () => SinkMood.Accept; // the endpoint is back; no space was freed by anybody
        await Sink.WaitAsync(Lines, Patience);
        _disk.Free();
        Log.Append(Path.Combine(Folder, "b.log"), Lines);
        await Sink.WaitAsync(Log.Written, Patience);

        Assert.Equal((2 * Lines, 0), (Sink.Census.Different, Sink.Census.Again));
        Assert.Equal(HttpStatusCode.OK, (await HealthAsync(next)).Status);
        Assert.Equal(0, await next.MetricAsync("weir_spool_dead_letters"));
        Assert.Equal(0, await next.StopAsync());
    }

    [Fact]
    public async Task What_a_node_keeps_is_its_users_alone()
    {
        Directory.CreateDirectory(_disk.Folder);
        File.SetUnixFileMode(_disk.Folder, (UnixFileMode)0b111_101_101); // 0755, as older versions left it
        await using var weir = WeirProcess.Start(null, _disk.Folder); // with the embedded store
        await weir.AddressAsync();

        var open = new DirectoryInfo(_disk.Folder).EnumerateFileSystemInfos("*", SearchOption.AllDirectories)
            .Append(new DirectoryInfo(_disk.Folder)).Where(entry => ((int)entry.UnixFileMode & 0b111_111) != 0)
            .Select(entry => entry.FullName);

        Assert.Empty(open);
        Assert.Contains("restricted its permissions", weir.Log, StringComparison.Ordinal);
        Assert.True(File.Exists(Path.Combine(_disk.Folder, "store.db")));
    }

    public override async Task DisposeAsync()
    {
        _disk.Dispose();
        await base.DisposeAsync();
    }

    private static async Task<(HttpStatusCode Status, string Text)> HealthAsync(WeirProcess weir)
    {
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        using var answer = await client.GetAsync("-/healthy");
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    private static async Task<JsonElement> SourceAsync(WeirProcess weir)
    {
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        using var json = JsonDocument.Parse(await client.GetStringAsync("api/v1/components/loki.source.file.logs"));
        return json.RootElement.Clone();
    }
}

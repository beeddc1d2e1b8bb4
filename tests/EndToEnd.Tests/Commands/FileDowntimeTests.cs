using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>Jobs and files change between two runs of a real node.</summary>
public sealed class FileDowntimeTests : SinkTrial
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private string Log => Path.Combine(Folder, "app.log");

    [Fact]
    public async Task A_job_that_is_renamed_by_a_restart_and_by_a_reload_sends_nothing_twice()
    {
        await RunOnceAsync();

        await using var weir = Start(ConfigureJob("shop"));
        await DeliverAsync("restarted");
        ConfigureJob("till");
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        using var reloaded = await client.PostAsync("/-/reload", null);
        reloaded.EnsureSuccessStatusCode();
        await DeliverAsync("reloaded");

        Assert.Equal(["first", "restarted", "reloaded"], Sink.Arrivals.Select(arrival => arrival.Line));
    }

    [Fact]
    [Provokes("loss.file_removed")]
    public async Task A_file_that_was_rotated_out_of_reach_shows_in_status_and_ledger()
    {
        await RunOnceAsync();
        await File.AppendAllTextAsync(Log, "unread\n");
        File.Move(Log, Path.Combine(Directory.CreateDirectory(Path.Combine(Folder, "old")).FullName, "moved"));

        await using var weir = Start(ConfigureJob("system"));
        await DeliverAsync("next");

        var address = $"--addr={(await weir.AddressAsync()).Authority}";
        await using var status = WeirProcess.Run("status", address);
        await status.ExitedAsync();
        await using var ledger = WeirProcess.Run("ledger", address);
        await ledger.ExitedAsync();
        Assert.Contains("[loss.file_removed]", status.Log, StringComparison.Ordinal);
        Assert.Contains("file_removed", ledger.Log, StringComparison.Ordinal);
    }

    private async Task RunOnceAsync()
    {
        await using var weir = Start(ConfigureJob("system"));
        await DeliverAsync("first");
        await weir.AddressAsync();
        Assert.Equal(0, await weir.StopAsync());
    }

    private async Task DeliverAsync(string line)
    {
        await File.AppendAllTextAsync(Log, line + "\n");
        await Sink.WaitAsync(arrivals => arrivals.Any(arrival => arrival.Line == line), Patience, line);
    }

    private string ConfigureJob(string name) => Configure($$$"""
        positions: {filename: {{{Folder}}}/positions.yaml}
        clients: [{url: "{{{Sink.PushUrl}}}"}]
        scrape_configs:
          - job_name: {{{name}}}
            static_configs: [{labels: {job: app, __path__: "{{{Log}}}"}}]

        """, "promtail.yml");
}

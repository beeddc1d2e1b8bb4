using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

[Needs(Need.Chromium, Need.Tmux)]
public sealed class ReconnectTests : SinkTrial
{
    [Fact]
    public async Task Follow_reports_a_stopped_node_and_then_shows_the_lines_of_the_gap()
    {
        var address = $"127.0.0.1:{LoopbackPort.Pick()}";
        WeirProcess Run() => WeirProcess.Run(
            "run", ConfigureFiles("", Sink), $"--storage.path={Data}", $"--server.http.listen-addr={address}",
            "--store.copy=1d");
        await File.WriteAllTextAsync($"{Folder}/a.log", "beacon one\n");
        await using var first = Run();
        await first.AddressAsync();
        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync();
        await page.GotoAsync($"http://{address}/#/logs?filter=beacon&follow=on");
        using var terminal = new Terminal(Folder, 200, 30);
        terminal.Type($"{WeirProcess.Binary} logs beacon --follow --addr {address}");
        await terminal.SeenAsync("beacon one");
        await File.AppendAllTextAsync($"{Folder}/a.log", "beacon two\n");
        await terminal.SeenAsync("beacon two");
        await Expect(page.Locator(".found")).ToContainTextAsync("beacon two");

        await first.StopAsync();
        await Expect(page.Locator(".stale")).ToBeVisibleAsync();
        await File.AppendAllTextAsync($"{Folder}/a.log", "beacon three\n");
        await using var second = Run();

        await terminal.SeenAsync("reconnected", "beacon three");
        await Expect(page.Locator(".found")).ToContainTextAsync("beacon three");
        await Expect(page.Locator(".stale, .failure, .gaps")).ToHaveCountAsync(0);
    }
}

using System.Globalization;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>Weir in the place of Promtail or Alloy and back, while lines come.</summary>
public sealed class PredecessorTests : SinkTrial
{
    private static readonly int Rounds = Environment.GetEnvironmentVariable("WEIR_LONG") == "1" ? 100 : 4;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private string Log => Path.Combine(Folder, "app.log");

    [Fact]
    public Task Weir_and_Alloy_go_on_where_the_other_stopped()
    {
        var configuration = Configure($$"""
            loki.source.file "app" {
            	targets    = [{__path__ = "{{Log}}", job = "app", note = "it's \"new\""}]
            	forward_to = [loki.write.default.receiver]
            }

            loki.write "default" {
            	endpoint {
            		url = "{{Sink.PushUrl}}"
            	}
            }

            """);
        var alloy = new FormerProgram(
            Path.Combine(Data, "loki.source.file.app", "positions.yml"), Log, """{job="app", note="it's \"new\""}""");
        return TakeTurnsAsync(alloy, "alloy", "run", configuration, $"--storage.path={Data}",
            "--server.http.listen-addr=127.0.0.1:0");
    }

    [Fact]
    public Task Weir_and_Promtail_go_on_where_the_other_stopped()
    {
        var positions = Path.Combine(Data, "positions.yaml");
        var configuration = Configure($$"""
            server: {http_listen_address: 127.0.0.1, http_listen_port: {{LoopbackPort.Pick()}}}
            positions: {filename: {{positions}}}
            clients: [{url: "{{Sink.PushUrl}}"}]
            scrape_configs:
              - job_name: app
                static_configs:
                  - labels: {job: app, __path__: "{{Log}}"}

            """, "promtail.yml");
        var promtail = new FormerProgram(positions, Log, labels: null);
        return TakeTurnsAsync(promtail, "promtail", $"-config.file={configuration}");
    }

    [Fact]
    public async Task A_stop_during_the_start_writes_the_positions_of_a_killed_run()
    {
        var positions = Path.Combine(Data, "positions.yaml");
        var configuration = Configure($$"""
            server: {http_listen_address: 127.0.0.1, http_listen_port: {{LoopbackPort.Pick()}}}
            positions: {filename: {{positions}}}
            clients: [{url: "{{Sink.PushUrl}}"}]
            scrape_configs: [{job_name: app, static_configs: [{labels: {job: app, __path__: "{{Log}}"} }]}]

            """, "promtail.yml");
        string[] arguments = ["promtail", $"-config.file={configuration}"];
        await File.WriteAllTextAsync(Log, "one\n");
        await using (var killed = await StartAsync(WeirProcess.Binary, arguments)) await killed.KillAsync();

        await using var weir = WeirProcess.RunAs(WeirProcess.Binary, Folder, arguments);
        await weir.SaidAsync("level="); // its first message, which comes before the spool is opened
        Assert.Equal(0, await weir.StopAsync());

        Assert.Contains($"\"{Log}\": \"4\"", await File.ReadAllTextAsync(positions), StringComparison.Ordinal);
    }

    private async Task TakeTurnsAsync(FormerProgram former, string name, params string[] arguments)
    {
        var program = Path.Combine(Folder, name);
        File.CreateSymbolicLink(program, WeirProcess.Binary);
        await File.WriteAllTextAsync(Log, "");
        using var stop = new CancellationTokenSource();
        var writing = WriteAsync(stop.Token);

        for (var round = 0; round < Rounds; round++)
        {
            former.Run();
            // A node that was killed has not said how far it was, and knows all the same.
            if (round % 2 == 1)
            {
                await using var killed = await StartAsync(program, arguments);
                await killed.KillAsync();
            }

            await using var weir = await StartAsync(program, arguments);
            Assert.Equal(0, await weir.StopAsync());
        }

        await stop.CancelAsync();
        var written = await writing;
        former.Run();
        var read = former.Lines.Concat(Sink.Arrivals.Select(arrival => arrival.Line))
            .Select(line => int.Parse(line, CultureInfo.InvariantCulture)).ToList();
        Assert.Equal(0, written - read.Distinct().Count());
        Assert.Equal(0, read.Count - read.Distinct().Count());
    }

    /// <returns>It has delivered something.</returns>
    private async Task<WeirProcess> StartAsync(string program, string[] arguments)
    {
        var before = Sink.Count;
        var weir = WeirProcess.RunAs(program, Folder, arguments);
        await Sink.WaitAsync(() => Sink.Count > before, Patience, () => $"a line\n{weir.Log}");
        await weir.AddressAsync();
        return weir;
    }

    /// <returns>How many lines it wrote: numbers from 0 on.</returns>
    private async Task<int> WriteAsync(CancellationToken stop)
    {
        await using var log = new StreamWriter(Log, append: true) { AutoFlush = true };
        for (var number = 0; ; number++)
        {
            if (stop.IsCancellationRequested) return number;
            await log.WriteLineAsync(number.ToString(CultureInfo.InvariantCulture));
            await Task.Delay(2, CancellationToken.None);
        }
    }
}

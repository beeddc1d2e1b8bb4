using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>Command lines as they stand in images, packages, charts, units and compose files of Alloy and Promtail.
/// Only the program behind the name is another one.</summary>
/// <remarks>Paths are moved into the test's folder, and addresses to a free port of loopback.</remarks>
public sealed partial class ForeignCommandLineTests : SinkTrial
{
    private const string Address = "--server.http.listen-addr=0.0.0.0:12345";
    private const string File = "-config.file=/etc/promtail/config.yml";

    private readonly int _port = LoopbackPort.Pick();

    [Theory]
    [InlineData("the image", $"run /etc/alloy/config.alloy --storage.path=/var/lib/alloy/data {Address}")]
    [InlineData("the manual", $"run {Address} --storage.path=/var/lib/alloy/data /etc/alloy/config.alloy")]
    [InlineData("a shell", $"run /etc/alloy/config.alloy {Address}")]
    [InlineData("Debian's unit",
        $"run {Address} --disable-reporting --storage.path=/var/lib/alloy/data /etc/alloy/config.alloy")]
    [InlineData("the chart", "run /etc/alloy/config.alloy --storage.path=/tmp/alloy --server.http.listen-addr="
        + "0.0.0.0:12345 --server.http.ui-path-prefix=/ --stability.level=generally-available --cluster.enabled=true "
        + "--cluster.join-addresses=alloy-cluster --cluster.name=alloy")]
    [InlineData("a test", "run /etc/alloy/config.alloy --server.http.listen-addr 0.0.0.0:12345 --stability.level "
        + "experimental")]
    [InlineData("a folder", $"run --stability.level=experimental {Address} /etc/alloy/")]
    [InlineData("a compose file", $"run --config.file=/etc/alloy/config.alloy --log.level=debug {Address}")]
    [InlineData("an image of others", $"run /etc/alloy/config.alloy --storage.path=/var/lib/alloy/data {Address} "
        + "--config.extra-args=\"-config.expand-env\"")]
    [InlineData("a template of a unit", $"run {Address} --cluster.enabled=false --disable-reporting "
        + "--storage.path=/var/lib/alloy/data /etc/alloy/config.alloy")]
    public Task Alloy_starts_Weir_which_goes_on_where_Alloy_stopped(string from, string line)
    {
        WriteAlloy();
        foreach (var storage in (string[])["data-alloy", "var/lib/alloy/data", "tmp/alloy"])
        {
            Write($"{storage}/loki.source.file.logs/positions.yml", $$"""
                positions:
                  ? path: {{Folder}}/app.log
                    labels: '{filename="{{Folder}}/app.log", job="app"}'
                  : "4"

                """);
        }

        return StartAsync("alloy", from, line, "/-/ready");
    }

    [Theory]
    [InlineData("the image", File)]
    [InlineData("a unit", "-config.file /etc/promtail/config.yml")]
    [InlineData("two dashes", "--config.file=/etc/promtail/config.yml")]
    [InlineData("an image of others", $"{File} -config.expand-env=true -print-config-stderr")]
    [InlineData("the chart", $"{File} -log.level=info -client.external-labels=node=web-1")]
    [InlineData("a daemon set", $"{File} -config.expand-env -positions.file=/var/lib/promtail/positions.yaml")]
    [InlineData("a port", $"{File} -server.http-listen-port=12345 -server.grpc-listen-port=0 -log.level=debug")]
    [InlineData("a manifest", $"{File} -client.url=http://other/loki/api/v1/push "
        + "-client.external-labels=hostname=web-1")]
    [InlineData("a unit for podman", $"-client.external-labels=host=web-1,invoker=ci- {File}")]
    [InlineData("a shell's history", $"{File} -log.level=info --client.external-labels=host=web-1 "
        + "-server.register-instrumentation=false")]
    public Task Promtail_starts_Weir_which_goes_on_where_Promtail_stopped(string from, string line)
    {
        WritePromtail();
        Write("var/lib/promtail/positions.yaml", $"positions:\n  {Folder}/app.log: \"4\"\n");
        return StartAsync("promtail", from, line, "/ready");
    }

    /// <summary>Whoever tries the pipeline of a service does so beside it.</summary>
    [Fact]
    public async Task Lines_of_a_shell_leave_port_storage_and_positions_to_the_service()
    {
        WritePromtail();
        const string positions = "positions:\n  /some.log: \"4\"\n";
        Write("var/lib/promtail/positions.yaml", positions);
        using var service = new TcpListener(IPAddress.Loopback, _port);
        service.Start();

        await using var weir = WeirProcess.RunAs("/bin/sh", Folder, "-c",
            $"echo tried | '{WeirProcess.Binary}' promtail -stdin {File.Replace("=/", "=", StringComparison.Ordinal)}");
        await weir.ExitedAsync();

        Assert.Equal("tried", Assert.Single(Sink.Arrivals).Line);
        var kept = Assert.Single(Directory.EnumerateFileSystemEntries(Path.Combine(Folder, "var/lib/promtail")));
        Assert.Equal(positions, await System.IO.File.ReadAllTextAsync(kept));
    }

    private async Task StartAsync(string name, string from, string line, string ready)
    {
        Write("app.log", "old\nnew\n");
        var program = Path.Combine(Folder, name);
        System.IO.File.CreateSymbolicLink(program, WeirProcess.Binary);
        var arguments = Absolute().Replace(line, $"{Folder}/")
            .Replace("0.0.0.0:12345", $"127.0.0.1:{_port}", StringComparison.Ordinal)
            .Replace("=12345", $"={_port}", StringComparison.Ordinal).Replace("\"", "", StringComparison.Ordinal);
        await using var weir = WeirProcess.RunAs(program, Folder, arguments.Split(' '));

        var address = await weir.AddressAsync();
        await Sink.WaitAsync(lines => lines.Any(), TimeSpan.FromSeconds(20), $"the line ({from})\n{weir.Log}");

        Assert.Equal(_port, address.Port);
        Assert.Equal("new", Assert.Single(Sink.Arrivals).Line);
        using var client = new HttpClient { BaseAddress = address };
        Assert.Contains("ready", await client.GetStringAsync(ready), StringComparison.Ordinal);
        Assert.Contains("_build_info", await client.GetStringAsync("/metrics"), StringComparison.Ordinal);
    }

    private void WriteAlloy() => Write("etc/alloy/config.alloy", $$"""
        loki.source.file "logs" {
        	targets    = [{__path__ = "{{Folder}}/app.log", job = "app"}]
        	forward_to = [loki.write.default.receiver]
        }

        loki.write "default" {
        	endpoint {
        		url = "{{Sink.PushUrl}}"
        	}
        }

        """);

    private void WritePromtail() => Write("etc/promtail/config.yml", $$"""
        server: {http_listen_address: 127.0.0.1, http_listen_port: {{_port}}}
        positions: {filename: {{Folder}}/var/lib/promtail/positions.yaml}
        clients: [{url: "{{Sink.PushUrl}}"}]
        scrape_configs:
          - job_name: app
            static_configs:
              - labels: {job: app, __path__: "{{Folder}}/*.log"}

        """);

    private void Write(string name, string text)
    {
        var path = Path.Combine(Folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        System.IO.File.WriteAllText(path, text);
    }

    /// <summary>The first slash of a path that stands alone or behind an equals sign.</summary>
    [GeneratedRegex("(?<=[ =])/(?=etc|var|tmp)")]
    private static partial Regex Absolute();
}

using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Listeners;

/// <summary>A reload moves sockets that the node has got by socket activation.</summary>
public sealed class ActivatedListenerTests : SinkTrial
{
    /// <summary>Passes a UDP and a TCP socket of one port to a program, as systemd does.</summary>
    private const string Activate = """
        import os, socket, sys
        sockets = [socket.socket(type=socket.SOCK_DGRAM), socket.socket()]
        for descriptor, bound in enumerate(sockets, 3):
            assert bound.fileno() == descriptor
            bound.bind(("127.0.0.1", int(sys.argv[1])))
            bound.set_inheritable(True)
        sockets[1].listen()
        os.environ.update(LISTEN_PID=str(os.getpid()), LISTEN_FDS="2")
        os.execv(sys.argv[2], sys.argv[2:])
        """;

    private const string Forward = "forward_to = [loki.write.sink.receiver]";

    private readonly int _port = LoopbackPort.Pick();

    [Fact]
    public async Task They_pass_to_renamed_sources_and_to_other_kinds()
    {
        await using var weir = WeirProcess.RunAs(
            "python3", Folder, "-c", Activate, $"{_port}", WeirProcess.Binary, "run", Write(RenderSyslog("first")),
            "--storage.path", Data, "--server.http.listen-addr", "127.0.0.1:0");
        using var admin = new HttpClient { BaseAddress = await weir.AddressAsync() };
        await SendSyslogAsync("first");

        await ReloadAsync(admin, RenderSyslog("renamed"));
        await SendSyslogAsync("renamed");
        await ReloadAsync(admin, $$"""
            loki.source.api "http" {
              http {
                listen_address = "127.0.0.1"
                listen_port    = {{_port}}
              }
              labels = {job = "api"}
              {{Forward}}
            }
            """);
        using var body = new StringContent("pushed");
        using var pushed = await admin.PostAsync($"http://127.0.0.1:{_port}/loki/api/v1/raw", body);
        await ReloadAsync(admin, RenderSyslog("last"));
        await SendSyslogAsync("last");

        Assert.Equal(HttpStatusCode.NoContent, pushed.StatusCode);
        Assert.Equal(0, await weir.StopAsync());
        Assert.Equal(
            ["first tcp", "first udp", "last tcp", "last udp", "pushed", "renamed tcp", "renamed udp"],
            Sink.Arrivals.Select(arrival => arrival.Line).Order(StringComparer.Ordinal));
        Assert.DoesNotContain("listener.", weir.Log, StringComparison.Ordinal);
    }

    private string RenderSyslog(string name) => $$"""
        loki.source.syslog "{{name}}" {
          listener {
            address = "127.0.0.1:{{_port}}"
            labels  = {job = "{{name}}"}
          }
          listener {
            address  = "127.0.0.1:{{_port}}"
            protocol = "udp"
            labels   = {job = "{{name}}"}
          }
          {{Forward}}
        }
        """;

    private string Write(string sources) =>
        Configure($"{sources}\nloki.write \"sink\" {{\nendpoint {{ url = \"{Sink.PushUrl}\" }}\n}}\n");

    private async Task ReloadAsync(HttpClient admin, string sources)
    {
        Write(sources);
        using var answer = await admin.PostAsync("/-/reload", null);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    private async Task SendSyslogAsync(string text)
    {
        using var udp = new Socket(SocketType.Dgram, ProtocolType.Udp);
        using var tcp = new Socket(SocketType.Stream, ProtocolType.Tcp);
        foreach (var socket in new[] { udp, tcp })
        {
            var line = $"{text} {(socket == udp ? "udp" : "tcp")}";
            await socket.ConnectAsync(IPAddress.Loopback, _port);
            await socket.SendAsync(Encoding.UTF8.GetBytes($"<14>1 - host app - - - {line}\n"));
            await Sink.WaitAsync(arrivals => arrivals.Any(arrival => arrival.Line == line), Eventually.Patience, line);
        }
    }
}

using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Listeners;

/// <summary>Sockets that the node has got by socket activation, in a reload and at a stop.</summary>
public sealed class ActivatedListenerTests : SinkTrial
{
    /// <summary>Passes a UDP and a TCP socket of one port to a program, as systemd does.</summary>
    private const string Activate = """
        import os, socket, sys
        sockets = [socket.socket(type=socket.SOCK_DGRAM), socket.socket()]
        for descriptor, bound in enumerate(sockets, 3):
            assert bound.fileno() == descriptor
            bound.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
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
        await using var weir = StartActivated();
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

    [Fact]
    public async Task A_stop_reads_the_message_of_a_sender_that_has_just_connected()
    {
        await using var weir = StartActivated();
        await weir.AddressAsync();
        using var sender = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await sender.ConnectAsync(IPAddress.Loopback, _port);
        await SendSyslogAsync("first"); // connections are accepted in order

        var stopping = weir.StopAsync();
        // On a thread of its own, so that a busy thread pool cannot make it miss the time for senders to finish.
        await Task.Factory.StartNew(
            () =>
            {
                Assert.Equal(0, sender.Receive(new byte[1]));
                sender.Send("<14>1 - host app - - - late\n"u8);
                sender.Shutdown(SocketShutdown.Send);
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        Assert.Equal(0, await stopping);

        await using var restarted = StartActivated();
        await Sink.WaitAsync(arrivals => arrivals.Any(arrival => arrival.Line == "late"), Eventually.Patience, "late");
    }

    private WeirProcess StartActivated() => WeirProcess.RunAs(
        "python3", Folder, "-c", Activate, $"{_port}", WeirProcess.Binary, "run", Write(RenderSyslog("first")),
        "--storage.path", Data, "--server.http.listen-addr", "127.0.0.1:0");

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

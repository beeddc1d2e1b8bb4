using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.Collect.Sources.Syslog;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Syslog;

/// <summary>Runs the source with real sockets.</summary>
public abstract class SyslogSourceRig(TimeProvider? time = null) : IAsyncLifetime
{
    private protected CollectingReceiver Receiver { get; } = new();

    private protected RecordingHost Host { get; } = new("loki.source.syslog.t", time);

    private protected CancellationTokenSource Stop { get; } = new();

    private protected Task Running { get; private set; } = Task.CompletedTask;

    private protected SyslogSource Source { get; private set; } = null!;

    private protected SyslogSourceOptions Options { get; set; } = new();

    private protected static ListenerOptions Tcp => new()
    {
        Address = "127.0.0.1:0",
        Labels = new Dictionary<string, string> { ["job"] = "syslog" },
    };

    private protected static ListenerOptions Udp => Tcp with { Protocol = ListenerProtocol.Udp };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Stop.CancelAsync();
        await Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Stop.Dispose();
    }

    private protected static async Task SendTcpAsync(int port, string text, Encoding? encoding = null)
    {
        using var client = new TcpClient("127.0.0.1", port);
        await client.GetStream().WriteAsync((encoding ?? Encoding.UTF8).GetBytes(text));
    }

    private protected static async Task SendUdpAsync(int port, string text)
    {
        using var client = new UdpClient("127.0.0.1", port);
        await client.SendAsync(Encoding.UTF8.GetBytes(text));
    }

    private protected int PortOf(int index) =>
        IPEndPoint.Parse(((SyslogStatus)Source.Status!).Listeners[index].Bound!).Port;

    private protected async Task OpenAsync(params ListenerOptions[] listeners)
    {
        Source = new SyslogSource(Host, new SyslogPeers((address, _) => Task.FromResult($"name-of-{address}")));
        await ApplyAsync(listeners);
        Running = Source.RunAsync(Stop.Token);
    }

    private protected async Task<int> StartAsync(params ListenerOptions[] listeners)
    {
        await OpenAsync(listeners);
        await Host.ReportedAsync(HealthState.Healthy, "listens on 127.0.0.1");
        return PortOf(0);
    }

    private protected ValueTask ApplyAsync(params ListenerOptions[] listeners)
    {
        Options = Options with { ForwardTo = [Receiver], Listeners = listeners };
        return Source.ApplyAsync((object)Options, default);
    }
}

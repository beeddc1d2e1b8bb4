using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.Collect.Sources.Syslog;
using Weir.Routing.Pipeline.Components;
using Weir.Support;
using SyslogTcpListener = Weir.Node.Collect.Sources.Syslog.TcpListener;

namespace Weir.Node.Tests.Collect.Sources.Syslog;

/// <summary>TCP connections that stay open without messages.</summary>
public sealed class QuietSenderTests() : SyslogSourceRig(new ManualTime()), IDisposable
{
    private const string Closed = "weir_source_syslog_closed_connections_total";

    private readonly List<TcpClient> _clients = [];

    private ManualTime Time => (ManualTime)Host.Time;

    public void Dispose() => _clients.ForEach(client => client.Dispose());

    [Fact]
    public async Task A_connection_stays_open_for_days_before_and_after_its_first_message()
    {
        var sender = await ConnectAsync(await StartAsync(Tcp));

        foreach (var text in new[] { "first", "second" })
        {
            Time.Advance(TimeSpan.FromDays(3));
            await SendAsync(sender, text);
        }

        Assert.Equal(0, Host.Metrics.Sum(Closed));
    }

    [Fact]
    public async Task A_message_without_an_end_is_delivered_after_a_silence_and_its_connection_goes_on()
    {
        var sender = await ConnectAsync(await StartAsync(Tcp));
        await sender.GetStream().WriteAsync("<13>1 - - - - - - whole\n<13>1 - - - - - - begun"u8.ToArray());

        await Signals.PollAsync("the unfinished message", () =>
        {
            Time.Advance(TimeSpan.FromMinutes(1));
            return Receiver.Entries.Count == 2;
        });
        await SendAsync(sender, "later");

        Assert.Equal(["whole", "begun", "later"], await Receiver.LinesAsync(3));
    }

    [Fact]
    public async Task At_the_limit_the_longest_idle_connection_makes_room_and_the_status_says_so()
    {
        var port = await StartAsync(Tcp);
        var active = await ConnectAsync(port);
        var idle = await ConnectAsync(port);
        Time.Advance(TimeSpan.FromSeconds(10));
        await FillAsync(port);
        await SendAsync(active, "the oldest");

        await SendAsync(await ConnectAsync(port, counts: false), "the newest");

        await Signals.PollAsync("the end of the idle connection", () => idle.Client.Poll(0, SelectMode.SelectRead));
        await SendAsync(active, "the oldest again");
        Assert.Equal(1, Host.Metrics.Sum(Closed));
        Assert.Contains("listener.too_many_connections", ListFaults());
    }

    [Fact]
    public async Task Leaked_connections_make_room_before_a_quiet_sender_and_raise_no_alarm()
    {
        var port = await StartAsync(Tcp);
        var quiet = await ConnectAsync(port);
        await SendAsync(quiet, "before");
        Time.Advance(TimeSpan.FromHours(1));
        await FillAsync(port);
        Time.Advance(TimeSpan.FromHours(1));

        await SendAsync(await ConnectAsync(port, counts: false), "new");

        await SendAsync(quiet, "after");
        Assert.Equal(1, Host.Metrics.Sum(Closed));
        Assert.Empty(ListFaults());
    }

    [Fact]
    public async Task A_dead_peer_is_found_by_keep_alive_and_a_connection_with_data_is_not_idle()
    {
        using var listener = new System.Net.Sockets.TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port);
        using var accepted = await listener.AcceptSocketAsync();
        var sender = new SenderSocket(accepted, Time);

        sender.SetOptions();
        await client.GetStream().WriteAsync(new byte[1]);
        await Signals.PollAsync("the byte", () => accepted.Available > 0);
        sender.NoteData();

        Assert.Equal(1, accepted.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.Equal(60, accepted.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
        Assert.Null(sender.Silence);
        Assert.False(sender.TryEnd());
    }

    private IEnumerable<string> ListFaults() =>
        ((IProgressSource)Source).ReadProgress().Faults.Select(fault => fault.Code);

    /// <param name="counts">Whether to wait until the listener has one connection more.</param>
    private async Task<TcpClient> ConnectAsync(int port, bool counts = true)
    {
        _clients.Add(new TcpClient("127.0.0.1", port));
        if (counts) await UntilAcceptedAsync();
        return _clients[^1];
    }

    private async Task FillAsync(int port)
    {
        while (_clients.Count < SyslogTcpListener.ConnectionsMax) await ConnectAsync(port, counts: false);
        await UntilAcceptedAsync();
    }

    private Task UntilAcceptedAsync() => Signals.PollAsync(
        $"{_clients.Count} connections", () => Host.Metrics.Sum("weir_source_syslog_connections") == _clients.Count);

    private async Task SendAsync(TcpClient sender, string text)
    {
        await sender.GetStream().WriteAsync(Encoding.UTF8.GetBytes($"<13>1 - - - - - - {text}\n"));
        await Signals.PollAsync($"the line \"{text}\"", () =>
        {
            Time.Advance(TimeSpan.FromMilliseconds(10)); // ends a pause, but never adds up to minutes
            return Receiver.Entries.Any(entry => entry.Line == text);
        });
    }
}

using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Tests.OperatingSystem.Linux;

/// <summary>Sockets as systemd hands them over: descriptors that are open when the process starts.</summary>
public sealed class HandedSocketsTests : IDisposable
{
    private readonly Socket _held = new(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp)
    {
        DualMode = true,
    };

    public HandedSocketsTests()
    {
        _held.Bind(new IPEndPoint(IPAddress.IPv6Any, 0));
        _held.Listen();
    }

    private int Port => ((IPEndPoint)_held.LocalEndPoint!).Port;

    public void Dispose() => _held.Dispose();

    [Fact]
    public async Task Who_connects_between_two_listeners_is_served_by_the_second()
    {
        var sockets = Handed(Environment.ProcessId);
        var any = new IPEndPoint(IPAddress.Any, Port);
        sockets.Find(any, SocketType.Stream)!.Dispose();
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, Port);

        using var second = sockets.Find(any, SocketType.Stream);
        using var accepted = await second!.AcceptAsync();

        Assert.Equal(((IPEndPoint)client.Client.LocalEndPoint!).Port, ((IPEndPoint)accepted.RemoteEndPoint!).Port);
        Assert.Empty(sockets.Unused);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_a_closed_listener_leaves_behind_cuts_no_answer(bool leaves)
    {
        var sockets = Handed(Environment.ProcessId);
        _held.LingerState = new LingerOption(enable: true, seconds: 0);

        if (leaves) sockets.Leave();
        using var listener = leaves ? null : sockets.Find(new IPEndPoint(IPAddress.Any, Port), SocketType.Stream);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, Port);
        using var accepted = await (listener ?? _held).AcceptAsync();

        Assert.False(accepted.LingerState!.Enabled);
    }

    [Fact]
    public void Only_the_very_address_is_found()
    {
        var sockets = Handed(Environment.ProcessId);

        Assert.Null(sockets.Find(new IPEndPoint(IPAddress.Any, Port), SocketType.Dgram));
        Assert.Null(sockets.Find(new IPEndPoint(IPAddress.Loopback, Port), SocketType.Stream));
        Assert.Null(sockets.Find(new IPEndPoint(IPAddress.Any, Port ^ 1), SocketType.Stream));
        Assert.Equal(Port, Assert.Single(sockets.Unused).Port);
    }

    [Fact]
    public async Task A_suspended_socket_frees_its_port_and_listens_again_afterwards()
    {
        using var reserved = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        reserved.Bind(new IPEndPoint(IPAddress.Any, 0));
        var any = (IPEndPoint)reserved.LocalEndPoint!;
        using var held = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        held.Bind(new IPEndPoint(IPAddress.Loopback, any.Port));
        held.Listen();
        var sockets = Handed(Environment.ProcessId, held);
        Assert.Throws<SocketException>(() => reserved.Listen());

        sockets.Suspend(any);
        using (var own = new TcpListener(any)) own.Start();
        sockets.Resume(any);

        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, any.Port);
        Assert.Empty(sockets.Unused);
    }

    [Fact]
    public async Task The_socket_of_the_same_address_or_of_another_port_is_not_suspended()
    {
        var sockets = Handed(Environment.ProcessId);

        sockets.Suspend(new IPEndPoint(IPAddress.Any, Port));
        sockets.Suspend(new IPEndPoint(IPAddress.Loopback, Port ^ 1));

        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, Port);
        Assert.Single(sockets.Unused);
    }

    [Fact]
    public void Sockets_of_another_process_are_not_taken()
    {
        var sockets = Handed(1);

        Assert.Null(sockets.Find(new IPEndPoint(IPAddress.Any, Port), SocketType.Stream));
        Assert.Empty(sockets.Unused);
    }

    private HandedSockets Handed(int process, Socket? socket = null) => new(
        name => (name == "LISTEN_PID" ? process : 1).ToString(CultureInfo.InvariantCulture),
        (int)(socket ?? _held).SafeHandle.DangerousGetHandle());
}

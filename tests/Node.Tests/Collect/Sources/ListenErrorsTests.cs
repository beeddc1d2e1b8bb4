using System.Net;
using System.Net.Sockets;
using Weir.Node.Collect.Sources;
using Weir.Node.OperatingSystem.Linux;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources;

/// <summary>The listen errors that need another user or systemd. The package's tests cause them for real.</summary>
public sealed class ListenErrorsTests
{
    [Theory]
    [InlineData("127.0.0.1:514", "listener.port_denied")]
    [InlineData("[::]:1023", "listener.port_denied")]
    [InlineData("127.0.0.1:1024", "listener.address_unavailable")]
    [Provokes("listener.port_denied")]
    public void Only_a_low_port_needs_the_capability(string address, string code) =>
        Assert.Equal(code, ListenErrors.Classify(new SocketException((int)SocketError.AccessDenied), address).Code);

    [Fact]
    [Provokes("listener.socket_mismatch")]
    public void A_port_that_systemd_holds_for_another_address_names_the_setting()
    {
        using var held = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        held.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var systemd = new HandedSockets(
            name => name == "LISTEN_PID" ? $"{Environment.ProcessId}" : "1", (int)held.Handle);
        var wanted = new IPEndPoint(IPAddress.Any, ((IPEndPoint)held.LocalEndPoint!).Port);

        var failed = Record.Exception(() => ListenAddress.Bind(wanted, SocketType.Dgram, ProtocolType.Udp, systemd));

        var fault = ListenErrors.Classify(failed, "");
        Assert.Equal(("listener.socket_mismatch", "ListenDatagram"), (fault.Code, fault["setting"]));
    }
}

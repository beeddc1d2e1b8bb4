using System.Net;
using System.Net.Sockets;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Http.Clients;

public sealed class ConnectionTestTests
{
    [Fact]
    public async Task It_connects_and_closes_without_sending_a_byte()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();

        await ConnectionTest.RunAsync(new($"http://{server.LocalEndpoint}/hook"), new(), default);

        using var accepted = await server.AcceptSocketAsync().WaitAsync(Signals.Patience);
        Assert.Equal(0, await accepted.ReceiveAsync(new byte[1]).WaitAsync(Signals.Patience));
    }

    [Fact]
    public Task A_closed_port_fails() => Assert.ThrowsAsync<HttpRequestException>(() =>
        ConnectionTest.RunAsync(new($"http://127.0.0.1:{LoopbackPort.Pick()}"), new(), default));
}

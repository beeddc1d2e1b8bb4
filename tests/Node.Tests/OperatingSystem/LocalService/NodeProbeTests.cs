using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.OperatingSystem.LocalService;

namespace Weir.Node.Tests.OperatingSystem.LocalService;

public sealed class NodeProbeTests
{
    [Theory]
    [InlineData("HTTP/1.0 200 OK\r\n\r\n[{\"id\":\"a\"}]", true)]
    [InlineData("HTTP/1.0 401 Unauthorized\r\nWWW-Authenticate: Bearer realm=\"weir\"\r\n\r\n", true)]
    [InlineData("HTTP/1.0 401 Unauthorized\r\nWWW-Authenticate: Basic realm=\"shop\"\r\n\r\n", false)]
    [InlineData("HTTP/1.0 404 Not Found\r\n\r\n<html>", false)]
    [InlineData("HTTP/1.0 200 OK\r\n\r\n<div id=\"id\">", false)]
    [InlineData("HTTP/1.0 200 OK\r\n\r\n[]", false)]
    [InlineData("SSH-2.0-OpenSSH_9.2\r\n", false)]
    public async Task Only_a_node_counts_as_one(string response, bool isNode)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();

        var probe = NodeProbe.IsNodeAsync(new Uri($"http://{listener.LocalEndpoint}"), CancellationToken.None);
        using var connection = await listener.AcceptSocketAsync();
        await connection.SendAsync(Encoding.ASCII.GetBytes(response));
        connection.Shutdown(SocketShutdown.Send);

        Assert.Equal(isNode, await probe);
    }
}

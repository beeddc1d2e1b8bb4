using System.Net;
using System.Net.Sockets;
using Weir.Node.OperatingSystem.Linux;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Linux;

public sealed class SocketOwnersTests
{
    private static readonly uint OwnUser = LibC.EffectiveUser();

    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1")]
    [InlineData("127.0.0.2", "127.0.0.2")]
    [InlineData("::1", "::1")]
    [InlineData("127.0.0.1", "::ffff:127.0.0.1")]
    [InlineData("::ffff:127.0.0.1", "127.0.0.1")]
    [InlineData("::ffff:127.0.0.1", "::ffff:127.0.0.1")]
    public async Task The_owner_is_found_in_each_address_family(string listener, string dialled)
    {
        using var connection = await Connection.OpenAsync(listener, dialled);

        var asked = SocketOwners.AskKernel(connection.ClientAddress, connection.ServerAddress);
        var listed = SocketOwners.SearchTables(connection.ClientAddress, connection.ServerAddress);

        Assert.Equal(OwnUser, SocketOwners.FindPeer(connection.Server));
        Assert.Equal((TcpState.Established, OwnUser), (listed!.State, listed.User));
        Assert.Equal((listed.State, listed.User, listed.Inode), (asked!.State, asked.User, asked.Inode));
    }

    [Fact]
    public async Task A_client_that_has_only_finished_sending_keeps_its_owner()
    {
        using var connection = await Connection.OpenAsync();

        connection.Client.Shutdown(SocketShutdown.Send);
        await connection.AwaitEndAsync();

        Assert.Equal(OwnUser, SocketOwners.FindPeer(connection.Server));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_that_has_closed_its_socket_has_no_owner(bool resets)
    {
        using var connection = await Connection.OpenAsync();

        connection.Client.LingerState = new LingerOption(resets, 0);
        connection.Client.Dispose();
        await connection.AwaitEndAsync();

        // The kernel sends the end of the stream a moment before it detaches the socket from its process.
        await Signals.PollAsync("a socket without an owner", () => SocketOwners.FindPeer(connection.Server) is null);
    }

    [Fact]
    public void A_listener_on_the_clients_port_is_not_its_owner()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();

        var found = SocketOwners.AskKernel((IPEndPoint)listener.LocalEndpoint, new IPEndPoint(IPAddress.Loopback, 1));

        Assert.Equal(TcpState.Listening, found!.State);
        Assert.Null(SocketOwners.GetOwner(found, unmappedUser: null));
    }

    [Theory]
    [InlineData(65534u, 7ul, null, true)]
    [InlineData(65534u, 7ul, 65534u, false)]
    [InlineData(1000u, 7ul, 65534u, true)]
    [InlineData(0u, 0ul, null, false)]
    public void A_user_outside_the_namespace_and_a_socket_without_a_process_are_unknown(
        uint user, ulong inode, uint? unmappedUser, bool isKnown)
    {
        var anywhere = new IPEndPoint(IPAddress.Loopback, 1);
        var socket = new TcpSocket(anywhere, anywhere, TcpState.FinWait2, user, inode);

        Assert.Equal(isKnown ? user : null, SocketOwners.GetOwner(socket, unmappedUser));
    }

    private sealed record Connection(Socket Client, Socket Server, IPEndPoint ClientAddress, IPEndPoint ServerAddress)
        : IDisposable
    {
        public static async Task<Connection> OpenAsync(string listens = "127.0.0.1", string dialled = "127.0.0.1")
        {
            using var listener = Create(IPAddress.Parse(listens));
            listener.Bind(new IPEndPoint(IPAddress.Parse(listens), 0));
            listener.Listen();
            var client = Create(IPAddress.Parse(dialled));
            await client.ConnectAsync(IPAddress.Parse(dialled), ((IPEndPoint)listener.LocalEndPoint!).Port);
            var server = await listener.AcceptAsync();
            return new Connection(client, server, Unmap(server.RemoteEndPoint!), Unmap(server.LocalEndPoint!));
        }

        public async Task AwaitEndAsync() =>
            await Record.ExceptionAsync(() => Server.ReceiveAsync(new byte[1]).WaitAsync(Signals.Patience));

        public void Dispose()
        {
            Client.Dispose();
            Server.Dispose();
        }

        private static Socket Create(IPAddress address) => address.IsIPv4MappedToIPv6
            ? new Socket(SocketType.Stream, ProtocolType.Tcp)
            : new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);

        private static IPEndPoint Unmap(EndPoint endpoint)
        {
            var ip = (IPEndPoint)endpoint;
            return ip.Address.IsIPv4MappedToIPv6 ? new IPEndPoint(ip.Address.MapToIPv4(), ip.Port) : ip;
        }
    }
}

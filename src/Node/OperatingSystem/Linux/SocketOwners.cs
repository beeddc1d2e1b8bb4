using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Asks the kernel which user owns the other end of a TCP connection within this network namespace.</summary>
internal static partial class SocketOwners
{
    private const int Netlink = 16, RawCloseOnExec = 3 | LibC.OpenCloseOnExec, SocketDiagnostics = 4;
    private const int Inet = 2, Inet6 = 10, Tcp = 6, TcpInfo = 11;

    // The sizes of nlmsghdr with inet_diag_req_v2, and with inet_diag_msg. See sock_diag(7).
    private const int RequestBytes = 72, AnswerBytes = 88;
    private const ushort DiagnoseByFamily = 20, IsRequest = 1;

    private const string WholeUserMap = "0 0 4294967295";
    private const uint DefaultOverflowUser = 65534;

    private static readonly uint? UnmappedUser = FindUnmappedUser();

    /// <param name="accepted">This process's end of the connection.</param>
    /// <returns>Null if the kernel names no owner: the client has closed its socket, is in another network namespace,
    /// or has no id in this user namespace.</returns>
    public static uint? FindPeer(Socket accepted)
    {
        try
        {
            if (!IsOpen(accepted)) return null;
            var client = Unmap((IPEndPoint)accepted.RemoteEndPoint!);
            var server = Unmap((IPEndPoint)accepted.LocalEndPoint!);
            // A unit that Weir has taken over may forbid netlink, and some kernels lack the module tcp_diag.
            var peer = AskKernel(client, server) ?? SearchTables(client, server);
            // After a reset, the same ports can belong to a new connection of another user.
            if (peer is null || !IsOpen(accepted)) return null;
            return GetOwner(peer, UnmappedUser);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }

    /// <param name="unmappedUser">The id that stands for all users outside this user namespace; null if there are none.
    /// </param>
    internal static uint? GetOwner(TcpSocket peer, uint? unmappedUser)
    {
        // A socket that its process has closed has no inode, and the kernel may then report root as its owner.
        var isConnected = peer.State is TcpState.Established or TcpState.FinWait1 or TcpState.FinWait2;
        return isConnected && peer.Inode != 0 && peer.User != unmappedUser ? peer.User : null;
    }

    /// <summary>Looks up one socket by its addresses. If there is none, the kernel may answer with a listener on the
    /// client's port.</summary>
    internal static unsafe TcpSocket? AskKernel(IPEndPoint client, IPEndPoint server)
    {
        var netlink = OpenSocket(Netlink, RawCloseOnExec, SocketDiagnostics);
        if (netlink < 0) return null;
        var request = stackalloc byte[RequestBytes];
        var answer = stackalloc byte[AnswerBytes];
        WriteRequest(new Span<byte>(request, RequestBytes), client, server);
        // The kernel answers before the write returns. The read discards the attributes after the fixed part.
        var length = LibC.Write(netlink, request, RequestBytes) == RequestBytes
            ? LibC.ReceiveFrom(netlink, answer, AnswerBytes, LibC.ReceiveDontWait, null, null) : -1;
        _ = LibC.Close(netlink);

        var message = new ReadOnlySpan<byte>(answer, AnswerBytes);
        if (length != AnswerBytes || MemoryMarshal.Read<ushort>(message[4..]) != DiagnoseByFamily) return null;
        return new TcpSocket(client, server, (TcpState)message[17],
            User: MemoryMarshal.Read<uint>(message[80..]), Inode: MemoryMarshal.Read<uint>(message[84..]));
    }

    /// <summary>Reads all sockets, which is slower than <see cref="AskKernel"/> on a busy host.</summary>
    internal static TcpSocket? SearchTables(IPEndPoint client, IPEndPoint server)
    {
        try
        {
            return TcpSocket.ReadAll().FirstOrDefault(
                socket => Unmap(socket.Local).Equals(client) && Unmap(socket.Remote).Equals(server));
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static void WriteRequest(Span<byte> request, IPEndPoint client, IPEndPoint server)
    {
        request.Clear();
        MemoryMarshal.Write(request, RequestBytes);
        MemoryMarshal.Write(request[4..], DiagnoseByFamily);
        MemoryMarshal.Write(request[6..], IsRequest);
        request[16] = (byte)(client.AddressFamily == AddressFamily.InterNetwork ? Inet : Inet6);
        request[17] = Tcp;
        request[20..24].Fill(0xFF); // any state
        BinaryPrimitives.WriteUInt16BigEndian(request[24..], (ushort)client.Port);
        BinaryPrimitives.WriteUInt16BigEndian(request[26..], (ushort)server.Port);
        client.Address.GetAddressBytes().CopyTo(request[28..]);
        server.Address.GetAddressBytes().CopyTo(request[44..]);
        request[64..].Fill(0xFF); // no cookie
    }

    private static bool IsOpen(Socket accepted)
    {
        Span<byte> state = stackalloc byte[1]; // the first field of tcp_info
        accepted.GetRawSocketOption(Tcp, TcpInfo, state);
        return (TcpState)state[0] is TcpState.Established or TcpState.CloseWait;
    }

    private static IPEndPoint Unmap(IPEndPoint endpoint) =>
        endpoint.Address.IsIPv4MappedToIPv6 ? new IPEndPoint(endpoint.Address.MapToIPv4(), endpoint.Port) : endpoint;

    /// <summary>In a user namespace, the kernel reports all users without an id there as the overflow user. That may
    /// also be the user of this process.</summary>
    private static uint? FindUnmappedUser()
    {
        var files = new HostFiles();
        var mapsAll = files.TryReadText($"/proc/self/uid_map", out var map)
            && string.Join(' ', map.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries)) == WholeUserMap;
        if (mapsAll) return null;
        return files.TryReadText($"/proc/sys/kernel/overflowuid", out var text)
            && uint.TryParse(text, CultureInfo.InvariantCulture, out var user) ? user : DefaultOverflowUser;
    }

    [LibraryImport("libc", EntryPoint = "socket")]
    private static partial int OpenSocket(int family, int type, int protocol);
}

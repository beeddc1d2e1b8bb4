using System.Net;
using System.Net.Sockets;

namespace Weir.Support;

/// <summary>Ports for servers that are told theirs before they start, or come back to it.</summary>
/// <remarks>They lie below those that the kernel hands to outgoing connections: none of these takes one while its
/// server is not there. None is given twice: its server may not listen yet.</remarks>
public static class LoopbackPort
{
    private const int First = 20_000;
    private const int Ports = 12_000;

    // Another run of tests beside this one begins elsewhere.
    private static int _count = Random.Shared.Next(Ports);

    /// <summary>A port that nobody listens on.</summary>
    public static int Pick()
    {
        while (true)
        {
            var port = First + (int)((uint)Interlocked.Increment(ref _count) % Ports);
            // It must not listen: a process that another thread starts has a copy of it until it runs its program.
            using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                probe.Bind(new IPEndPoint(IPAddress.Loopback, port));
                return port;
            }
            catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                // Another one then.
            }
        }
    }
}

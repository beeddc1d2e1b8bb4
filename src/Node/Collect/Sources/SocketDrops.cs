using System.Buffers.Binary;
using System.Net.Sockets;

namespace Weir.Node.Collect.Sources;

/// <summary>Datagrams that the kernel dropped because the buffer of a socket was full. Thread-safe.</summary>
internal sealed class SocketDrops(Socket socket)
{
    // On Linux, getsockopt(SOL_SOCKET, SO_MEMINFO) returns nine 32-bit numbers. The last is the count of dropped
    // datagrams.
    private const int SocketLevel = 1;
    private const int MemoryInformation = 55;
    private const int DropsAt = 8;

    private readonly Lock _gate = new();
    private uint _drops;
    private uint _counted;

    /// <returns>The number of datagrams dropped since the last call.</returns>
    public long Take()
    {
        lock (_gate)
        {
            Update();
            var since = unchecked(_drops - _counted);
            _counted = _drops;
            return since;
        }
    }

    /// <summary>Reads the kernel's count, so that <see cref="Take"/> has it after the socket is closed.</summary>
    public void Update()
    {
        Span<byte> information = stackalloc byte[(DropsAt + 1) * sizeof(uint)];
        try
        {
            lock (_gate)
            {
                if (socket.GetRawSocketOption(SocketLevel, MemoryInformation, information) == information.Length)
                    _drops = BinaryPrimitives.ReadUInt32LittleEndian(information[(DropsAt * sizeof(uint))..]);
            }
        }
        catch (Exception unknown) when (unknown is SocketException or ObjectDisposedException)
        {
            // The kernel does not support the option, or the socket is closed.
        }
    }
}

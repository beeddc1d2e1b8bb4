using System.Buffers;
using System.Net;
using System.Net.Sockets;

namespace Weir.Node.Sources;

/// <summary>Empties a UDP socket into a queue, so that the kernel keeps little: what it cannot keep is lost.</summary>
/// <param name="refuse">Called for each datagram that the queue has no room for.</param>
internal sealed class DatagramReceiver(Socket socket, ListenerProgress progress, Action refuse)
{
    /// <summary>Largest datagram of UDP.</summary>
    private const int DatagramBytesMax = 65_535;

    /// <summary>What the kernel is asked to keep while this process gets no time; it gives as much as
    /// <c>net.core.rmem_max</c> allows.</summary>
    private const int ReceiveBufferBytes = 4 * 1024 * 1024;

    public DatagramQueue Queue { get; } = new();

    /// <summary>Receives until cancelled, while another loop takes from the queue.</summary>
    /// <exception cref="SocketException">The socket cannot be read.</exception>
    public async Task RunAsync(Func<Task, CancellationToken, Task> feed, CancellationToken cancel)
    {
        socket.ReceiveBufferSize = ReceiveBufferBytes;
        var address = $"{socket.LocalEndPoint}";
        using var tracked = progress.Track(() => Queue.Measure(address));
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var receiving = ReceiveAsync(both.Token);
        var feeding = feed(receiving, both.Token);
        await Task.WhenAny(receiving, feeding);
        await both.CancelAsync();
        await Task.WhenAll(receiving, feeding);
    }

    private async Task ReceiveAsync(CancellationToken cancel)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(DatagramBytesMax);
        var sender = new SocketAddress(socket.AddressFamily);
        try
        {
            while (true)
            {
                var length = await socket.ReceiveFromAsync(
                    buffer.AsMemory(0, DatagramBytesMax), SocketFlags.None, sender, cancel);
                if (!Queue.TryAdd(buffer.AsSpan(0, length), SenderAddress.Of(sender))) refuse();
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}

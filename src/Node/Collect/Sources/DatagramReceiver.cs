using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Collections;
using Weir.Protocol.Time;

namespace Weir.Node.Collect.Sources;

/// <summary>Drains a UDP socket into a queue, because the kernel drops datagrams when its buffer is full.</summary>
/// <remarks>The receiver never pauses. It has a dedicated thread, so a datagram costs one wakeup, and does not wait for
/// a busy thread pool.</remarks>
/// <param name="refuse">Called for each datagram that the queue has no room for.</param>
internal sealed class DatagramReceiver(ListenSocket lease, ListenerProgress progress, TimeProvider time, Action refuse)
{
    /// <summary>Largest datagram of UDP.</summary>
    private const int DatagramBytesMax = 65_535;

    /// <summary>Requested size of the kernel's receive buffer. The kernel caps it at
    /// <c>net.core.rmem_max</c>.</summary>
    private const int ReceiveBufferBytes = 4 * 1024 * 1024;

    /// <summary>Maximum number of datagrams that are read before the receiver checks for a stop request. The kernel's
    /// buffer holds fewer, so a stop still drains it.</summary>
    private const int DatagramsAtOnceMax = 16 * 1024;

    private readonly Socket _socket = lease.Socket;

    public DatagramQueue Queue { get; } = new(time);

    /// <summary>Receives until the lease ends, while another loop takes from the queue.</summary>
    /// <param name="feed">The loop that reads the queue. It is cancelled after the last datagram has been
    /// queued.</param>
    /// <exception cref="SocketException">The socket cannot be read.</exception>
    public async Task RunAsync(Func<CancellationToken, Task> feed)
    {
        _socket.ReceiveBufferSize = ReceiveBufferBytes;
        var address = $"{_socket.LocalEndPoint}";
        using var tracked = progress.Track(() => Queue.Measure(address));
        using var stopReceiving = CancellationTokenSource.CreateLinkedTokenSource(lease.Token);
        using var stopFeeding = new CancellationTokenSource();
        var receiving = Task.Factory.StartNew(
            () => Receive(stopReceiving.Token), CancellationToken.None,
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
            TaskScheduler.Default);
        var feeding = feed(stopFeeding.Token);
        await Task.WhenAny(receiving, feeding);
        await stopReceiving.CancelAsync();
        await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lease.Release();
        await stopFeeding.CancelAsync();
        await Task.WhenAll(receiving, feeding);
    }

    private static unsafe void Notify(SafeFileHandle stop)
    {
        var one = 1L;
        _ = LibC.Write((int)stop.DangerousGetHandle(), (byte*)&one, sizeof(long));
    }

    private static SocketException Failure(int error) =>
        new((int)SocketError.SocketError, Marshal.GetPInvokeErrorMessage(error));

    private unsafe void Receive(CancellationToken cancel)
    {
        var opened = LibC.EventOpen(0, LibC.OpenCloseOnExec);
        if (opened < 0) throw Failure(Marshal.GetLastPInvokeError());
        using var stop = new SafeFileHandle(opened, ownsHandle: true);
        using var stopping = cancel.Register(() => Notify(stop));
        var descriptor = (int)_socket.SafeHandle.DangerousGetHandle(); // the socket stays open until this loop ends
        var entries = stackalloc PollEntry[2];
        entries[0] = new PollEntry { Descriptor = opened, Wanted = LibC.PollIn };
        entries[1] = new PollEntry { Descriptor = descriptor, Wanted = LibC.PollIn };
        var sender = new SocketAddress(_socket.AddressFamily);
        var buffer = BufferPool.Rent(DatagramBytesMax);
        try
        {
            do
            {
                _ = LibC.Poll(entries, 2, -1);
                Drain(descriptor, buffer, sender);
            }
            while (entries[0].Got == 0);
        }
        finally
        {
            BufferPool.Return(buffer);
        }
    }

    private unsafe void Drain(int descriptor, byte[] buffer, SocketAddress sender)
    {
        fixed (byte* data = buffer, address = sender.Buffer.Span)
        {
            for (var i = 0; i < DatagramsAtOnceMax; i++)
            {
                var addressBytes = sender.Size;
                var length = (int)LibC.ReceiveFrom(
                    descriptor, data, DatagramBytesMax, LibC.ReceiveDontWait, address, &addressBytes);
                if (length < 0)
                {
                    var error = Marshal.GetLastPInvokeError();
                    if (error is LibC.ErrorWouldBlock or LibC.ErrorInterrupted) return;
                    throw Failure(error);
                }

                var now = UnixNanoseconds.Of(time.GetUtcNow());
                if (!Queue.TryAdd(buffer.AsSpan(0, length), SenderAddress.Of(sender), now)) refuse();
            }
        }
    }
}

using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.OperatingSystem.Sockets;

/// <summary>One-shot readiness notifications for sockets, through epoll. A reader requests each notification
/// separately.</summary>
/// <remarks>It avoids .NET's asynchronous socket calls: after the first of them, .NET wakes two threads for each
/// packet, even if no read is pending.</remarks>
internal sealed class SocketWatches
{
    private const int EventsMax = 256;

    // The offset of the data field in struct epoll_event, which the kernel packs only on x86-64.
    private static readonly int NumberAt = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 4 : 8;
    private static readonly int EventBytes = NumberAt + sizeof(long);
    private static readonly Lazy<SocketWatches> Process = new(() => new SocketWatches());

    private readonly ConcurrentDictionary<long, Signal> _readers = [];
    private readonly int _epoll;
    private long _number;

    private SocketWatches()
    {
        _epoll = LibC.EpollOpen(LibC.OpenCloseOnExec);
        if (_epoll < 0) throw Failure("epoll_create1");
        new Thread(ReadEvents) { IsBackground = true, Name = "sockets" }.Start();
    }

    /// <summary>The instance for the process, which has one thread.</summary>
    public static SocketWatches Shared => Process.Value;

    /// <returns>The reader's number, which is valid until <see cref="Remove"/>.</returns>
    public long Add(Signal reader)
    {
        var number = Interlocked.Increment(ref _number);
        _readers[number] = reader;
        return number;
    }

    public void Remove(long reader) => _readers.TryRemove(reader, out _);

    /// <summary>Sets the reader's signal once, at one of these events, an error or the end of the connection. Replaces
    /// the previous request for this socket.</summary>
    /// <param name="events">The event mask, as for <c>epoll_ctl</c>.</param>
    public unsafe void Watch(SafeSocketHandle socket, uint events, long reader)
    {
        var change = stackalloc byte[EventBytes];
        *(uint*)change = events | LibC.EpollPeerClosed | LibC.EpollOnce;
        *(long*)(change + NumberAt) = reader;
        var isHeld = false;
        try
        {
            socket.DangerousAddRef(ref isHeld); // once closed, its descriptor could be reused by another file
            var descriptor = (int)socket.DangerousGetHandle();
            if (LibC.EpollChange(_epoll, LibC.EpollModify, descriptor, change) == 0) return;
            if (LibC.EpollChange(_epoll, LibC.EpollAdd, descriptor, change) != 0) throw Failure("epoll_ctl");
        }
        finally
        {
            if (isHeld) socket.DangerousRelease();
        }
    }

    private unsafe void ReadEvents()
    {
        var events = stackalloc byte[EventsMax * EventBytes];
        while (true)
        {
            var count = LibC.EpollWait(_epoll, events, EventsMax, -1);
            for (var i = 0; i < count; i++)
            {
                // Ignore the event if its reader has been removed meanwhile.
                if (_readers.TryGetValue(*(long*)(events + i * EventBytes + NumberAt), out var reader)) reader.Set();
            }
        }
    }

    private static IOException Failure(string call) =>
        new($"{call}: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");
}

using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Weir.Node.Platform.Linux;

/// <summary>Tells when a socket has something to read: once for each time that somebody waits.</summary>
/// <remarks>.NET has the kernel tell of all that comes, and wakes a thread each time, also while nobody reads. Of a
/// container that writes some lines a second that costs more than to deliver them.</remarks>
internal sealed class SocketWatches
{
    private const int EventsMax = 256;

    // The kernel packs struct epoll_event on this machine only.
    private static readonly int NumberAt = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 4 : 8;
    private static readonly int EventBytes = NumberAt + sizeof(long);
    private static readonly Lazy<SocketWatches> Process = new(() => new SocketWatches());

    private readonly ConcurrentDictionary<long, TaskCompletionSource> _waiting = [];
    private readonly int _epoll;
    private long _number;

    private SocketWatches()
    {
        _epoll = LibC.EpollOpen(LibC.OpenCloseOnExec);
        if (_epoll < 0) throw Failure("epoll_create1");
        new Thread(ReadEvents) { IsBackground = true, Name = "sockets" }.Start();
    }

    /// <summary>The process's, with one thread.</summary>
    public static SocketWatches Shared => Process.Value;

    /// <summary>Completes when there is something to read, or nothing will come any more.</summary>
    /// <param name="socket">Nobody else waits for it.</param>
    /// <exception cref="OperationCanceledException">What waits has to end.</exception>
    public async Task WaitAsync(Socket socket, CancellationToken cancel)
    {
        var number = Interlocked.Increment(ref _number);
        var told = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting[number] = told;
        try
        {
            Watch(socket.SafeHandle, number);
            await told.Task.WaitAsync(cancel);
        }
        finally
        {
            _waiting.TryRemove(number, out _);
        }
    }

    private unsafe void Watch(SafeSocketHandle socket, long number)
    {
        var change = stackalloc byte[EventBytes];
        *(uint*)change = LibC.EpollIn | LibC.EpollOnce;
        *(long*)(change + NumberAt) = number;
        var isHeld = false;
        try
        {
            socket.DangerousAddRef(ref isHeld); // its number may be another file's once it is closed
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
                // Who waited may have gone.
                if (_waiting.TryGetValue(*(long*)(events + i * EventBytes + NumberAt), out var told))
                    told.TrySetResult();
            }
        }
    }

    private static IOException Failure(string call) =>
        new($"{call}: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");
}

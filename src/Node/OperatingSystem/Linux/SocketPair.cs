using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Two connected Unix sockets without an address, which no other process can reach.</summary>
internal static unsafe partial class SocketPair
{
    private const int UnixFamily = 1;
    private const int StreamType = 1;

    /// <summary>Replaces an open descriptor with one end of a new pair. That end does not block.</summary>
    /// <param name="other">The other end. Null after a failure.</param>
    /// <returns>0, or an errno.</returns>
    public static int TryReplace(int descriptor, out Stream? other)
    {
        other = null;
        var ends = stackalloc int[2];
        if (Create(UnixFamily, StreamType | LibC.OpenNonBlocking | LibC.OpenCloseOnExec, 0, ends) < 0)
            return Marshal.GetLastPInvokeError();
        var error = DuplicateTo(ends[0], descriptor, LibC.OpenCloseOnExec) < 0 ? Marshal.GetLastPInvokeError() : 0;
        _ = LibC.Close(ends[0]);
        var socket = new Socket(new SafeSocketHandle(ends[1], ownsHandle: true)) { Blocking = true };
        if (error == 0) other = new NetworkStream(socket, ownsSocket: true);
        else socket.Dispose();
        return error;
    }

    [LibraryImport("libc", EntryPoint = "socketpair", SetLastError = true)]
    private static partial int Create(int family, int type, int protocol, int* ends);

    [LibraryImport("libc", EntryPoint = "dup3", SetLastError = true)]
    private static partial int DuplicateTo(int descriptor, int target, int flags);
}

using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Sockets that systemd has bound for this process (socket activation). Connections and datagrams wait in them
/// while Weir restarts, so that no sender is refused.</summary>
/// <remarks>https://www.freedesktop.org/software/systemd/man/latest/sd_listen_fds.html</remarks>
internal sealed partial class HandedSockets
{
    private const int FirstDescriptor = 3;
    private const int ShutRead = 0;

    /// <summary>The listen backlog, as in <c>weir.socket</c>.</summary>
    private const int Backlog = 4096;

    private readonly Lock _lock = new();
    private readonly Dictionary<int, IPEndPoint> _unused = [];
    private readonly Dictionary<int, IPEndPoint> _suspended = [];
    private readonly List<(int Descriptor, IPEndPoint Address, SocketType Type)> _sockets = [];

    /// <param name="variable">Reads an environment variable.</param>
    /// <param name="first">The first descriptor; systemd begins at 3.</param>
    public HandedSockets(Func<string, string?> variable, int first = FirstDescriptor)
    {
        if (variable("LISTEN_PID") != Environment.ProcessId.ToString(CultureInfo.InvariantCulture)
            || !int.TryParse(variable("LISTEN_FDS"), CultureInfo.InvariantCulture, out var count)) return;
        for (var descriptor = first; descriptor < first + count; descriptor++)
        {
            using var socket = Duplicate(descriptor);
            if (socket.LocalEndPoint is not IPEndPoint address) continue; // a unix socket: nothing here listens on one
            _sockets.Add((descriptor, address, socket.SocketType));
            _unused.Add(descriptor, address);
        }
    }

    /// <summary>The sockets that systemd has passed to this process.</summary>
    public static HandedSockets OfProcess { get; } = new(Environment.GetEnvironmentVariable);

    /// <summary>The addresses that no listener has claimed. Clients that connect to them never get a
    /// response.</summary>
    public IReadOnlyList<IPEndPoint> Unused
    {
        get
        {
            lock (_lock) return [.. _unused.Values];
        }
    }

    /// <returns>A duplicate of systemd's socket for this address, or null if there is none. Disposing it does not close
    /// systemd's socket.</returns>
    public Socket? Find(IPEndPoint address, SocketType type)
    {
        foreach (var socket in _sockets)
        {
            if (socket.Type != type || !IsSame(socket.Address, address)) continue;
            lock (_lock) _unused.Remove(socket.Descriptor);
            Soften(socket.Descriptor, type);
            return Duplicate(socket.Descriptor);
        }

        return null;
    }

    /// <summary>Whether systemd holds the socket for this address, so that it stays open when this process
    /// ends.</summary>
    public bool Holds(IPEndPoint address, SocketType type) =>
        _sockets.Exists(socket => socket.Type == type && IsSame(socket.Address, address));

    /// <returns>The address of one of systemd's sockets on the same port, which explains why the port is in use; null
    /// if there is none.</returns>
    public IPEndPoint? FindOther(IPEndPoint address, SocketType type) =>
        _sockets.Find(socket => socket.Type == type && socket.Address.Port == address.Port).Address;

    /// <summary>Stops listening on the TCP sockets that keep an address from being bound, as 127.0.0.1 does for 0.0.0.0
    /// on the same port. Linux then lets both be bound, because both sockets have <c>SO_REUSEADDR</c>.</summary>
    public void Suspend(IPEndPoint address)
    {
        foreach (var (descriptor, handed, type) in _sockets)
        {
            if (type != SocketType.Stream || handed.Port != address.Port || IsSame(handed, address)
                || !(IsAny(handed.Address) || IsAny(address.Address)) || ShutDown(descriptor, ShutRead) != 0) continue;
            lock (_lock)
            {
                _unused.Remove(descriptor);
                _suspended[descriptor] = address;
            }
        }
    }

    /// <summary>Undoes <see cref="Suspend"/>. Call it when the listener of that address is closed.</summary>
    /// <remarks>After a crash, systemd finds the socket shut down and closes it. If <c>weir.socket</c> is enabled,
    /// the restart of the service opens it again.</remarks>
    public void Resume(IPEndPoint address)
    {
        lock (_lock)
        {
            foreach (var (descriptor, _) in _suspended.Where(one => one.Value.Equals(address)).ToList())
            {
                _ = Listen(descriptor, Backlog);
                _suspended.Remove(descriptor);
            }
        }
    }

    /// <summary>Restores the sockets' original options. Call it when every listener is closed.</summary>
    public void Leave()
    {
        foreach (var (descriptor, _, type) in _sockets) Soften(descriptor, type);
    }

    /// <summary>Turns off the linger option that .NET sets when it closes a listener. With it, every later connection
    /// of systemd's socket would be reset on close, and a slow client would lose the end of its response.</summary>
    private static void Soften(int descriptor, SocketType type)
    {
        if (type != SocketType.Stream) return;
        using var socket = Duplicate(descriptor);
        socket.LingerState = new LingerOption(enable: false, seconds: 0);
    }

    /// <summary>Whether two addresses match, treating both wildcards as equal. systemd binds a bare port to [::], which
    /// also accepts IPv4, while a configuration writes 0.0.0.0.</summary>
    private static bool IsSame(IPEndPoint handed, IPEndPoint wanted) => handed.Port == wanted.Port
        && (handed.Address.Equals(wanted.Address) || (IsAny(handed.Address) && IsAny(wanted.Address)));

    private static bool IsAny(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <remarks>The duplicate is inheritable by other processes, which tells .NET not to shut the socket down when it
    /// closes the duplicate.</remarks>
    private static Socket Duplicate(int descriptor)
    {
        var copy = LibC.Duplicate(descriptor);
        if (copy < 0)
            throw new IOException(
                $"LISTEN_FDS announces descriptor {descriptor}, which is not open: only systemd may set it");
        return new Socket(new SafeSocketHandle(copy, ownsHandle: true));
    }

    [LibraryImport("libc", EntryPoint = "shutdown")]
    private static partial int ShutDown(int descriptor, int how);

    [LibraryImport("libc", EntryPoint = "listen")]
    private static partial int Listen(int descriptor, int backlog);
}

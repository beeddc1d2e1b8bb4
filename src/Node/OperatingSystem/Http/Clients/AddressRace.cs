using System.Net;
using System.Net.Sockets;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Connects to whichever address of a host answers first (Happy Eyeballs, RFC 8305). The runtime tries them
/// one after another, so an address that drops packets would use up the whole timeout.</summary>
internal static class AddressRace
{
    /// <summary>The delay before the next address is tried, as section 5 of RFC 8305 recommends.</summary>
    public static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    public static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancel) =>
        IPAddress.TryParse(host, out var literal) ? [literal] : await Dns.GetHostAddressesAsync(host, cancel);

    /// <exception cref="SocketException">Every address failed.</exception>
    public static Task<Socket> ConnectAsync(IPAddress[] addresses, int port, CancellationToken cancel) =>
        RunAsync(addresses, (address, lost) => OpenAsync(address, port, lost), TimeProvider.System, cancel);

    /// <summary>Starts the next attempt after <see cref="AttemptDelay"/>, or as soon as one fails.</summary>
    /// <returns>The first connection. All others are cancelled or closed.</returns>
    public static async Task<T> RunAsync<T>(
        IPAddress[] addresses, Func<IPAddress, CancellationToken, Task<T>> connect, TimeProvider time,
        CancellationToken cancel)
        where T : IDisposable
    {
        if (addresses is [var only]) return await connect(only, cancel);
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var waiting = new Queue<IPAddress>(AlternateFamilies(addresses));
        List<Task<T>> running = [];
        SocketException? failure = null;
        try
        {
            while (waiting.Count + running.Count > 0)
            {
                if (waiting.TryDequeue(out var next)) running.Add(connect(next, race.Token));
                var delay = Task.Delay(waiting.Count > 0 ? AttemptDelay : Timeout.InfiniteTimeSpan, time, race.Token);
                var first = await Task.WhenAny(running.Append(delay));
                cancel.ThrowIfCancellationRequested();
                if (first is not Task<T> attempt) continue;
                running.Remove(attempt);
                if (attempt.Exception?.InnerException is not SocketException fault) return await attempt;
                // A refused connection is a more useful error than a missing route for the other address family.
                if (failure?.SocketErrorCode != SocketError.ConnectionRefused) failure = fault;
            }

            throw failure ?? new SocketException((int)SocketError.HostNotFound);
        }
        finally
        {
            await race.CancelAsync();
            foreach (var loser in running)
            {
                await ((Task)loser).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (loser.IsCompletedSuccessfully) (await loser).Dispose();
            }
        }
    }

    /// <summary>Creates the socket of one attempt.</summary>
    public static Socket CreateSocket(IPAddress address, int port, out IPEndPoint target)
    {
        target = new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, port);
        return new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    }

    /// <summary>Interleaves IPv6 and IPv4 addresses. It keeps the resolver's order within each family, and begins with
    /// the resolver's first address.</summary>
    private static IEnumerable<IPAddress> AlternateFamilies(IPAddress[] addresses) => addresses
        .GroupBy(address => address.AddressFamily).SelectMany(family => family.Index())
        .OrderBy(ranked => ranked.Index).Select(ranked => ranked.Item);

    private static async Task<Socket> OpenAsync(IPAddress address, int port, CancellationToken cancel)
    {
        var socket = CreateSocket(address, port, out var target);
        var isOpen = false;
        try
        {
            await socket.ConnectAsync(target, cancel);
            isOpen = true;
            return socket;
        }
        finally
        {
            if (!isOpen) socket.Dispose();
        }
    }
}

using System.Net;
using System.Net.Sockets;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Passes the connections to a port of one loopback on to the same port of another one.</summary>
internal sealed class Door : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _serving;

    /// <param name="listener">Of the first one; the door disposes it.</param>
    /// <param name="open">Makes a socket of the other one.</param>
    public Door(Socket listener, int port, Func<Socket> open)
    {
        var address = new IPEndPoint(IPAddress.Loopback, port);
        listener.Bind(address);
        listener.Listen();
        _serving = ServeAsync(listener, address, open, _stop.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private static async Task ServeAsync(Socket listener, IPEndPoint address, Func<Socket> open, CancellationToken stop)
    {
        using (listener)
            while (true) _ = PassAsync(await listener.AcceptAsync(stop), open(), address, stop);
    }

    /// <summary>When one side ends or fails, both are closed.</summary>
    private static async Task PassAsync(Socket caller, Socket called, IPEndPoint address, CancellationToken stop)
    {
        using (caller)
        using (called)
        {
            (caller.NoDelay, called.NoDelay) = (true, true);
            await called.ConnectAsync(address, stop);
            await using NetworkStream near = new(caller), far = new(called);
            await Task.WhenAny(near.CopyToAsync(far, stop), far.CopyToAsync(near, stop));
        }
    }
}

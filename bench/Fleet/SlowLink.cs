using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Weir.Bench.Fleet;

/// <summary>A TCP proxy on loopback whose connections share a limited bandwidth towards the server.</summary>
internal sealed class SlowLink(int bytesPerSecond) : IDisposable
{
    private const int PacketBytes = 1460;

    /// <summary>Makes up for timers that fire late. Time that the link was idle for longer is lost.</summary>
    private static readonly TimeSpan BurstMax = TimeSpan.FromMilliseconds(20);

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Lock _gate = new();
    private TimeSpan _busyUntil;
    private long _bytes;

    /// <summary>Sent towards the server, including TLS.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <returns>The address that leads to the server.</returns>
    public string Start(string server)
    {
        _listener.Start();
        _ = AcceptAsync(IPEndPoint.Parse(server));
        return $"{_listener.LocalEndpoint}";
    }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(IPEndPoint server)
    {
        while (true) _ = ConnectAsync(await _listener.AcceptTcpClientAsync(), server);
    }

    /// <summary>A failure on either side closes both.</summary>
    private async Task ConnectAsync(TcpClient accepted, IPEndPoint address)
    {
        using TcpClient client = accepted, server = new();
        client.NoDelay = server.NoDelay = true;
        await server.ConnectAsync(address);
        await Task.WhenAny(
            CopySlowlyAsync(client.GetStream(), server.GetStream()),
            server.GetStream().CopyToAsync(client.GetStream()));
    }

    private async Task CopySlowlyAsync(NetworkStream from, NetworkStream to)
    {
        var packet = new byte[PacketBytes];
        while (await from.ReadAsync(packet) is var length and > 0)
        {
            if (Reserve(length) is var wait && wait > TimeSpan.Zero) await Task.Delay(wait);
            await to.WriteAsync(packet.AsMemory(0, length));
            Interlocked.Add(ref _bytes, length);
        }
    }

    /// <returns>The time until the bytes have passed.</returns>
    private TimeSpan Reserve(int bytes)
    {
        lock (_gate)
        {
            var now = _clock.Elapsed;
            if (_busyUntil < now - BurstMax) _busyUntil = now - BurstMax;
            _busyUntil += TimeSpan.FromSeconds((double)bytes / bytesPerSecond);
            return _busyUntil - now;
        }
    }
}

using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>An HTTP CONNECT proxy on loopback that requires a password and has one target.</summary>
internal sealed class ConnectProxy : IAsyncDisposable
{
    public const string Password = "proxy-secret";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _serving;

    /// <param name="target">As host:port.</param>
    public ConnectProxy(string target, Func<Task<Stream>> connectAsync)
    {
        _listener.Start();
        _serving = ServeAsync(target, connectAsync, _stop.Token);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task ServeAsync(string target, Func<Task<Stream>> connectAsync, CancellationToken stop)
    {
        while (true) _ = TunnelAsync(await _listener.AcceptSocketAsync(stop), target, connectAsync, stop);
    }

    private static async Task TunnelAsync(
        Socket caller, string target, Func<Task<Stream>> connectAsync, CancellationToken stop)
    {
        await using var near = new NetworkStream(caller, ownsSocket: true);
        var (head, next) = ("", new byte[1]);
        while (!head.EndsWith("\r\n\r\n", StringComparison.Ordinal))
        {
            await near.ReadExactlyAsync(next, stop);
            head += (char)next[0];
        }

        var basic = Convert.ToBase64String(Encoding.UTF8.GetBytes($"weir:{Password}"));
        var isAllowed = head.StartsWith($"CONNECT {target} ", StringComparison.Ordinal)
            && head.Contains($"Proxy-Authorization: Basic {basic}\r\n", StringComparison.Ordinal);
        var status = isAllowed ? "200 OK" : "407 Proxy Authentication Required\r\nContent-Length: 0";
        await near.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\n\r\n"), stop);
        if (!isAllowed) return;
        await using var far = await connectAsync();
        await Task.WhenAny(near.CopyToAsync(far, stop), far.CopyToAsync(near, stop));
    }
}

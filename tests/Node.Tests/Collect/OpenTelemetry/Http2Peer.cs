using System.Net;
using System.Net.Sockets;
using Weir.Support;

namespace Weir.Node.Tests.Collect.OpenTelemetry;

/// <summary>One end of a connection of HTTP/2 that says its settings, and then only listens.</summary>
internal sealed class Http2Peer(Stream stream) : IDisposable
{
    public const byte Settings = 4;
    public const byte Ping = 6;
    public const byte GoAway = 7;

    private const byte NoType = byte.MaxValue;

    private static readonly byte[] Preface = [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8];
    private static readonly byte[] NoSettings = [0, 0, 0, Settings, 0, 0, 0, 0, 0];

    public static async Task<Http2Peer> ConnectAsync(Uri server)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, server.Port);
        var stream = new NetworkStream(socket, ownsSocket: true);
        await stream.WriteAsync((byte[])[.. Preface, .. NoSettings]);
        return new Http2Peer(stream);
    }

    /// <param name="stream">From a client.</param>
    public static async Task<Http2Peer> AcceptAsync(Stream stream)
    {
        await stream.ReadExactlyAsync(new byte[Preface.Length]);
        await stream.WriteAsync(NoSettings);
        return new Http2Peer(stream);
    }

    /// <summary>Sends a frame of the first stream.</summary>
    public async Task SendAsync(byte type, byte flags, byte[] payload) =>
        await stream.WriteAsync((byte[])[0, 0, (byte)payload.Length, type, flags, 0, 0, 0, 1, .. payload]);

    /// <returns>The payload of the next frame of this type; null when the connection ends before.</returns>
    public async Task<byte[]?> NextAsync(byte type)
    {
        using var patience = new CancellationTokenSource(Signals.Patience);
        var head = new byte[9];
        try
        {
            while (true)
            {
                await stream.ReadExactlyAsync(head, patience.Token);
                var payload = new byte[(head[0] << 16) | (head[1] << 8) | head[2]];
                await stream.ReadExactlyAsync(payload, patience.Token);
                if (head[3] == type) return payload;
            }
        }
        catch (IOException)
        {
            return null;
        }
    }

    public Task EndedAsync() => NextAsync(NoType);

    public void Dispose() => stream.Dispose();
}

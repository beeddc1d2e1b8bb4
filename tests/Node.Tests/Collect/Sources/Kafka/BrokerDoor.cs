using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Kafka;

/// <summary>Stands before a mock broker, and adds what that lacks: TLS, SASL, and damage.</summary>
internal sealed class BrokerDoor : IAsyncDisposable
{
    private const short Metadata = 3;
    private const short ApiVersions = 18;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly IPEndPoint _broker;
    private readonly Task _accepting;

    public BrokerDoor(MockKafka kafka)
    {
        _broker = IPEndPoint.Parse(kafka.Brokers);
        _listener.Start();
        var port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        Address = $"localhost:{port}";
        kafka.Advertise("localhost", port);
        _accepting = AcceptAsync();
    }

    public string Address { get; }

    /// <summary>Null: no TLS.</summary>
    public SslServerAuthenticationOptions? Tls { get; set; }

    /// <summary>Null: nobody has to log in.</summary>
    public SaslAccount? Account { get; set; }

    /// <summary>May change each answer of the broker.</summary>
    public Action<byte[]>? Damage { get; set; }

    /// <summary>How long the broker takes for metadata that includes the topic <c>unread</c>.</summary>
    public TimeSpan MetadataDelay { get; set; }

    /// <summary>The requests to join a group.</summary>
    public ConcurrentQueue<byte[]> Joins { get; } = new();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting;
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        var connections = new List<Task>();
        try
        {
            while (true) connections.Add(ServeAsync(await _listener.AcceptTcpClientAsync(_stop.Token)));
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task ServeAsync(TcpClient accepted)
    {
        using var client = accepted;
        using var broker = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        try
        {
            await using Stream outer = Tls is null ? client.GetStream() : new SslStream(client.GetStream());
            if (outer is SslStream secure) await secure.AuthenticateAsServerAsync(Tls!, _stop.Token);
            await broker.ConnectAsync(_broker, _stop.Token);
            await PassAsync(outer, broker.GetStream(), Account is null ? null : new SaslLogin(Account));
        }
        catch (Exception over) when (over is IOException or AuthenticationException or OperationCanceledException)
        {
            // The client has gone, or was refused.
        }
    }

    private async Task PassAsync(Stream client, Stream broker, SaslLogin? login)
    {
        while (true)
        {
            var request = await ReadAsync(client);
            var kind = BinaryPrimitives.ReadInt16BigEndian(request);
            if (kind == MockKafka.JoinGroup) Joins.Enqueue(request);
            if (login is { IsDone: false } && kind != ApiVersions)
            {
                if (login.Answer(kind, request) is not { } own) return;
                await WriteAsync(client, own);
                continue;
            }

            await WriteAsync(broker, request);
            var answer = await ReadAsync(broker);
            if (kind == Metadata && answer.AsSpan().IndexOf("unread"u8) >= 0)
                await Task.Delay(MetadataDelay, _stop.Token);
            Damage?.Invoke(answer);
            await WriteAsync(client, kind == ApiVersions ? SaslLogin.AddVersions(answer) : answer);
        }
    }

    private async Task<byte[]> ReadAsync(Stream from)
    {
        var size = new byte[4];
        await from.ReadExactlyAsync(size, _stop.Token);
        if (size[0] != 0) throw new IOException("this is not Kafka's protocol");
        var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(size)];
        await from.ReadExactlyAsync(frame, _stop.Token);
        return frame;
    }

    private ValueTask WriteAsync(Stream to, byte[] frame) => to.WriteAsync(SaslLogin.WithSize(frame), _stop.Token);
}

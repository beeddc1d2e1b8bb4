using System.Buffers;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Lets a listener without TLS accept HTTP/2 with prior knowledge, as gRPC clients use it, alongside
/// HTTP/1.1.</summary>
/// <remarks>Kestrel selects the protocol by the result of TLS negotiation. For a connection that starts with the HTTP/2
/// preface, this class fakes that result.</remarks>
internal sealed class PriorKnowledge : ITlsConnectionFeature, ITlsApplicationProtocolFeature
{
    private static readonly byte[] Preface = "PRI * HTTP/2.0\r\n"u8.ToArray();

    public X509Certificate2? ClientCertificate { get; set; }

    public ReadOnlyMemory<byte> ApplicationProtocol { get; } = "h2"u8.ToArray();

    public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) =>
        Task.FromResult(ClientCertificate);

    /// <param name="next">The handler for both HTTP/1.1 and HTTP/2.</param>
    /// <param name="idleTimeout">A connection that sends nothing for this long is closed.</param>
    public static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, TimeSpan idleTimeout)
    {
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(
            connection.ConnectionClosed, stopping ?? CancellationToken.None);
        end.CancelAfter(idleTimeout);
        try
        {
            if (await BeginsAsHttp2Async(connection, end.Token))
            {
                var spoken = new PriorKnowledge();
                connection.Features.Set<ITlsConnectionFeature>(spoken);
                connection.Features.Set<ITlsApplicationProtocolFeature>(spoken);
            }
        }
        catch (Exception over) when (over is OperationCanceledException or IOException)
        {
            return;
        }

        await next(connection);
    }

    private static async Task<bool> BeginsAsHttp2Async(ConnectionContext connection, CancellationToken cancel)
    {
        var input = connection.Transport.Input;
        while (true)
        {
            var read = await input.ReadAsync(cancel);
            var begin = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, Preface.Length)).ToArray();
            var isLike = Preface.AsSpan().StartsWith(begin);
            var isKnown = !isLike || begin.Length == Preface.Length || read.IsCompleted;
            // Consume nothing, because Kestrel still has to read these bytes. While the protocol is unknown, mark them
            // as examined, so that the next read waits for more bytes.
            input.AdvanceTo(read.Buffer.Start, isKnown ? read.Buffer.Start : read.Buffer.End);
            if (isKnown) return isLike && begin.Length == Preface.Length;
        }
    }
}

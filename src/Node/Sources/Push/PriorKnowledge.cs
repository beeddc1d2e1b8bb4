using System.Buffers;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Weir.Node.Sources.Push;

/// <summary>Lets a listener without TLS take HTTP/2 beside HTTP/1.1, as clients of gRPC speak it unasked.</summary>
/// <remarks>The server goes by what TLS has agreed on. So a connection that begins as HTTP/2 says that here.</remarks>
internal sealed class PriorKnowledge : ITlsConnectionFeature, ITlsApplicationProtocolFeature
{
    private static readonly byte[] Preface = "PRI * HTTP/2.0\r\n"u8.ToArray();

    public X509Certificate2? ClientCertificate { get; set; }

    public ReadOnlyMemory<byte> ApplicationProtocol { get; } = "h2"u8.ToArray();

    public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) =>
        Task.FromResult(ClientCertificate);

    /// <param name="next">Speaks either of the two.</param>
    /// <param name="idleTimeout">A connection that says nothing for this long is closed.</param>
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
            // Nothing is consumed. What counts as looked at comes again only together with more.
            input.AdvanceTo(read.Buffer.Start, isKnown ? read.Buffer.Start : read.Buffer.End);
            if (isKnown) return isLike && begin.Length == Preface.Length;
        }
    }
}

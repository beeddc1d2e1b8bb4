using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Releases.Behaviour;

/// <summary>Like most senders of syslog, it leaves Nagle's algorithm on and never reads.</summary>
/// <param name="transport">tcp, tls or udp.</param>
/// <param name="options">Further arguments of the listener.</param>
internal sealed class SyslogSender(ComparedNode node, string name, string transport, string options = "")
    : LineSender(name)
{
    private const string Subject = "CN=localhost";

    private static readonly string TlsBlock = DescribeTls();

    private readonly int _port = LoopbackPort.Pick();
    private readonly Socket _socket = new(
        AddressFamily.InterNetwork, transport == "udp" ? SocketType.Dgram : SocketType.Stream, ProtocolType.IP);

    private SslStream? _secured;

    protected override string Component => "loki.source.syslog";

    protected override string Arguments => $$"""
        listener {
          address  = "127.0.0.1:{{_port}}"
          protocol = "{{(transport == "udp" ? "udp" : "tcp")}}"
          labels   = { {{Labels}} }
          {{(transport == "tls" ? TlsBlock : "")}}
          {{options}}
        }
        """;

    public override async Task OpenAsync()
    {
        await Eventually.SeeAsync("the listener", () => node.GetAsync($"api/v1/components/{Component}.{Name}"),
            component => $"{component["health"]}".Contains($":{_port}", StringComparison.Ordinal));
        await _socket.ConnectAsync(IPAddress.Loopback, _port);
        if (transport != "tls") return;
        _secured = new SslStream(
            new NetworkStream(_socket), false, (_, presented, _, _) => presented?.Subject == Subject);
        await _secured.AuthenticateAsClientAsync("localhost");
    }

    public override async Task WriteAsync(string[] lines)
    {
        var frames = lines.Select(line => $"<30>1 - web1 shop 77 - - {line}")
            .Select(message => $"{Encoding.UTF8.GetByteCount(message)} {message}");
        var bytes = Encoding.UTF8.GetBytes(string.Concat(frames));
        if (_secured is null) await _socket.SendAsync(bytes);
        else await _secured.WriteAsync(bytes);
    }

    public override ValueTask DisposeAsync()
    {
        _socket.Dispose(); // without a shutdown, as at the exit of a process
        return _secured?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    private static string DescribeTls()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = new CertificateRequest(Subject, key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now.AddYears(1));
        return $$"""
            tls_config {
              cert_pem = `{{certificate.ExportCertificatePem()}}`
              key_pem  = `{{key.ExportPkcs8PrivateKeyPem()}}`
            }
            """;
    }
}

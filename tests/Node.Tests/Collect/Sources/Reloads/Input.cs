using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Protocol.Otlp;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Reloads;

public enum InputKind { SyslogUdp, Gelf, SyslogTcp, Api, Heroku, Firehose, Faro, OtlpHttp, OtlpGrpc, RemoteWrite, File }

/// <summary>A port or a file: its part of a configuration, and a sender that speaks its protocol.</summary>
internal sealed class Input(InputKind kind, int port, string path = "") : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private Socket? _socket;

    public InputKind Kind => kind;

    public int Port => port;

    public string Host { get; set; } = "127.0.0.1";

    public bool IsUdp => kind is InputKind.SyslogUdp or InputKind.Gelf;

    public string Component => kind switch
    {
        InputKind.SyslogUdp or InputKind.SyslogTcp => "loki.source.syslog",
        InputKind.OtlpHttp or InputKind.OtlpGrpc => "otelcol.receiver.otlp",
        InputKind.Firehose => "loki.source.awsfirehose",
        InputKind.Faro => "faro.receiver",
        InputKind.RemoteWrite => "prometheus.receive_http",
        _ => $"loki.source.{kind.ToString().ToLowerInvariant()}",
    };

    /// <summary>The source that has these inputs.</summary>
    /// <param name="variant">Changes an argument. For HTTP, it is one that needs a new server.</param>
    public static string Render(string name, IReadOnlyList<Input> inputs, string receiver, int variant = 0)
    {
        var first = inputs[0];
        var parts = string.Join('\n', inputs.Select(input => input.RenderPart(variant)));
        var body = first.Kind switch
        {
            InputKind.OtlpHttp or InputKind.OtlpGrpc =>
                $"{parts}\noutput {{ logs = [otelcol.exporter.loki.{name}_{variant}.input] }}\n}}\n"
                + $"otelcol.exporter.loki \"{name}_{variant}\" {{\nforward_to = [{receiver}]",
            InputKind.Faro => $"{parts}\nextra_log_labels = {{job = \"faro\"}}\noutput {{ logs = [{receiver}] }}",
            InputKind.RemoteWrite => $"{parts}\nforward_to = []",
            InputKind.File => $"targets = [\n{parts}\n]\nforward_to = [{receiver}]",
            _ => $"{parts}\nforward_to = [{receiver}]",
        };
        return $"{first.Component} \"{name}\" {{\n{body}\n}}\n";
    }

    /// <returns>The inode of the socket that listens on the port. Null if there is none.</returns>
    public string? FindSocket()
    {
        // The columns are slot, local address, remote address, state, and five more before the inode.
        return File.ReadLines(IsUdp ? "/proc/self/net/udp" : "/proc/self/net/tcp")
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(row => row[1].EndsWith($":{port:X4}", StringComparison.Ordinal)
                && row[3] == (IsUdp ? "07" : "0A"))?[9];
    }

    /// <summary>Waits for the port, also because a read of the kernel's table can skip a row.</summary>
    public async Task<string> GetSocketAsync()
    {
        string? inode = null;
        await Signals.PollAsync($"a listener on the port of {kind}", () => (inode = FindSocket()) is not null);
        return inode!;
    }

    /// <summary>Sends a line, and repeats a request until it is accepted. A refused connection is an error.</summary>
    public async Task SendAsync(string line)
    {
        var syslog = $"<14>1 - host app - - - {line}\n";
        var gelf = $$"""{"version":"1.1","host":"h","short_message":"{{line}}"}""";
        switch (kind)
        {
            case InputKind.File: await File.AppendAllTextAsync(path, line + "\n"); break;
            case InputKind.SyslogUdp or InputKind.SyslogTcp: await WriteAsync(syslog); break;
            case InputKind.Gelf: await WriteAsync(gelf); break;
            default:
                using (var late = new CancellationTokenSource(Signals.Patience))
                    while (!await TryPostAsync(line, late.Token)) await Task.Delay(10, late.Token);
                break;
        }
    }

    public void Dispose()
    {
        _socket?.Dispose();
        _http.Dispose();
    }

    private static byte[] Wrap(byte tag, byte[] field) => [tag, (byte)field.Length, .. field];

    private string RenderPart(int variant)
    {
        var address = $"\"{Host}:{port}\"";
        var server = $"listen_address = \"{Host}\"\nlisten_port = {port}";
        return kind switch
        {
            InputKind.SyslogUdp or InputKind.SyslogTcp =>
                $"listener {{\naddress = {address}\nprotocol = \"{(IsUdp ? "udp" : "tcp")}\"\n"
                + $"labels = {{variant = \"{variant}\"}}\n}}",
            InputKind.Gelf =>
                $"listen_address = {address}\nuse_incoming_timestamp = {(variant % 2 == 1 ? "true" : "false")}",
            InputKind.Faro => $"server {{\n{server}\nmax_allowed_payload_size = \"{variant + 1}MiB\"\n"
                + "rate_limiting { enabled = false }\n}",
            InputKind.OtlpHttp => $"http {{\nendpoint = {address}\nmax_request_body_size = \"{variant + 1}MiB\"\n}}",
            InputKind.OtlpGrpc => $"grpc {{\nendpoint = {address}\nmax_recv_msg_size = \"{variant + 1}MiB\"\n}}",
            InputKind.File => $"{{__path__ = \"{path}\"}},",
            _ => $"http {{\n{server}\nconn_limit = {100 + variant}\n}}",
        };
    }

    private async Task WriteAsync(string text)
    {
        // A careful TCP sender looks for the end of its connection before it writes.
        if (_socket is null || (!IsUdp && _socket.Poll(0, SelectMode.SelectRead)))
        {
            _socket?.Dispose();
            _socket = IsUdp ? new(SocketType.Dgram, ProtocolType.Udp) : new(SocketType.Stream, ProtocolType.Tcp);
            await _socket.ConnectAsync(IPAddress.Loopback, port);
        }

        try
        {
            await _socket.SendAsync(Encoding.UTF8.GetBytes(text));
        }
        catch (SocketException broken) when (broken.SocketErrorCode != SocketError.ConnectionRefused)
        {
            // The line is lost, which the test sees at the far end.
        }
    }

    private async Task<bool> TryPostAsync(string line, CancellationToken cancel)
    {
        var (route, type, body) = Encode(line);
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{port}{route}")
        {
            Content = new ByteArrayContent(body) { Headers = { ContentType = new(type) } },
            Version = kind == InputKind.OtlpGrpc ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        try
        {
            using var response = await _http.SendAsync(request, cancel);
            return response.IsSuccessStatusCode && response.Headers.Concat(response.TrailingHeaders)
                .All(header => header.Key != "grpc-status" || header.Value.Single() == "0");
        }
        catch (HttpRequestException broken) when (broken.HttpRequestError != HttpRequestError.ConnectionError)
        {
            return false; // a server that stops closes its idle connections
        }
    }

    private (string Route, string Type, byte[] Body) Encode(string line)
    {
        const string Json = "application/json";
        var bytes = Encoding.UTF8.GetBytes(line);
        var otlp = Wrap(0x0A, Wrap(0x12, Wrap(0x12, Wrap(0x2A, Wrap(0x0A, bytes)))));
        var drain = $"<190>1 2026-01-01T00:00:00+00:00 host app web.1 - {line}\n";
        return kind switch
        {
            InputKind.Api => ("/loki/api/v1/raw", "text/plain", bytes),
            InputKind.Heroku =>
                ("/heroku/api/v1/drain", "application/logplex-1", Encoding.UTF8.GetBytes($"{drain.Length} {drain}")),
            InputKind.Firehose => ("/awsfirehose/api/v1/push", Json,
                Encoding.UTF8.GetBytes($$"""{"records":[{"data":"{{Convert.ToBase64String(bytes)}}"}]}""")),
            InputKind.Faro => ("/collect", Json, Encoding.UTF8.GetBytes($$"""{"logs":[{"message":"{{line}}"}]}""")),
            InputKind.OtlpHttp => ("/v1/logs", "application/x-protobuf", otlp),
            InputKind.OtlpGrpc => (OtlpServices.Logs, "application/grpc", [0, 0, 0, 0, (byte)otlp.Length, .. otlp]),
            _ => ("/api/v1/metrics/write", "application/x-protobuf", [0]), // an empty request, in Snappy
        };
    }
}

using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Weir.Bench.Throughput;

/// <summary>A RabbitMQ node of the benchmark's own, as Debian packages it.</summary>
internal sealed class Broker : IAsyncDisposable
{
    private const string Scripts = "/usr/lib/rabbitmq/lib";

    private readonly Process _mapper;
    private readonly Process _server;

    /// <param name="folder">Its data and its cookie are kept here.</param>
    /// <param name="isEncrypted">Nodes reach it over TLS.</param>
    public Broker(string folder, bool isEncrypted = false)
    {
        var mapperPort = FreePort();
        // Else the node starts one that outlives it.
        _mapper = Process.Start(Quietly("epmd", ["-address", "127.0.0.1", "-port", $"{mapperPort}"]))!;
        var script = Directory.GetDirectories(Scripts, "rabbitmq_server-*").Order(StringComparer.Ordinal).Last();
        var start = Quietly(Path.Combine(script, "sbin", "rabbitmq-server"), []);
        File.WriteAllText(Path.Combine(folder, "plugins"), "[].");
        var port = isEncrypted ? FreePort() : Port;
        Url = $"{(isEncrypted ? "amqps" : "amqp")}://127.0.0.1:{port}";
        File.WriteAllText(Path.Combine(folder, "rabbit.conf"),
            "disk_free_limit.absolute = 1MB\n" + (isEncrypted ? ListenWithTls(folder, port) : ""));
        start.Environment["HOME"] = folder;
        start.Environment["ERL_EPMD_PORT"] = $"{mapperPort}";
        start.Environment["RABBITMQ_NODENAME"] = "bench@localhost";
        start.Environment["RABBITMQ_NODE_IP_ADDRESS"] = "127.0.0.1";
        start.Environment["RABBITMQ_NODE_PORT"] = $"{Port}";
        start.Environment["RABBITMQ_DIST_PORT"] = $"{FreePort()}";
        start.Environment["RABBITMQ_MNESIA_BASE"] = Path.Combine(folder, "mnesia");
        start.Environment["RABBITMQ_LOG_BASE"] = Path.Combine(folder, "log");
        start.Environment["RABBITMQ_PID_FILE"] = Path.Combine(folder, "pid");
        start.Environment["RABBITMQ_ENABLED_PLUGINS_FILE"] = Path.Combine(folder, "plugins");
        start.Environment["RABBITMQ_CONFIG_FILE"] = Path.Combine(folder, "rabbit");
        start.Environment["RUNNING_UNDER_SYSTEMD"] = "1"; // no shell between this process and the server
        _server = Process.Start(start)!;
        _server.BeginOutputReadLine();
        _server.BeginErrorReadLine();
    }

    public string Url { get; }

    public ProcessCost Cost => ProcessCost.Of(_server.Id);

    private int Port { get; } = FreePort();

    public async ValueTask DisposeAsync()
    {
        foreach (var process in new[] { _server, _mapper })
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            process.Dispose();
        }
    }

    /// <returns>Settings of the broker. Nobody has signed its certificate.</returns>
    private static string ListenWithTls(string folder, int port)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        File.WriteAllText(Path.Combine(folder, "tls.crt"), certificate.ExportCertificatePem());
        File.WriteAllText(Path.Combine(folder, "tls.key"), key.ExportPkcs8PrivateKeyPem());
        return $"""
            listeners.ssl.default = 127.0.0.1:{port}
            ssl_options.certfile = {folder}/tls.crt
            ssl_options.keyfile = {folder}/tls.key

            """;
    }

    private static ProcessStartInfo Quietly(string program, string[] arguments) => new(program, arguments)
    {
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    };

    public static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}

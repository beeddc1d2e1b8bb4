using System.Globalization;
using System.Security.Cryptography;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>The librdkafka properties and the timing of a consumer group member.</summary>
internal sealed class ClientSettings(KafkaSourceOptions options, Func<string, string?> environment, HeapRoom room)
{
    /// <summary>Maximum size of a fetch response, and of librdkafka's message queue. A small heap lowers the
    /// former. A single larger producer batch is still read.</summary>
    private const int FetchBytesMax = 4 * 1024 * 1024;

    /// <summary>The most of one partition in a fetch response, as librdkafka's default.</summary>
    private const int PartitionBytesMax = 1024 * 1024;

    // Where the Debian and Red Hat families keep trusted certificates.
    private const string RootFolders = "/etc/ssl/certs:/etc/pki/tls/certs";
    private const string RootFiles = "/etc/ssl/certs/ca-certificates.crt:/etc/pki/tls/certs/ca-bundle.crt";

    /// <summary>The longest that a member waits for metadata, or for its pipeline in a rebalance.</summary>
    public static readonly TimeSpan BlockedMax = TimeSpan.FromSeconds(30);

    /// <summary>A member that does not poll for this long loses its partitions to other members.</summary>
    private static readonly TimeSpan PollIntervalMax = 2 * BlockedMax;

    /// <summary>The poll timeout, the broker's fetch wait, and the interval between offset commits.</summary>
    public TimeSpan Turn { get; } = TimeSpan.FromSeconds(Math.Min(1, options.SessionTimeout.TotalSeconds / 10));

    /// <summary>The heartbeat interval. Three heartbeats fit into the session timeout, with time to spare.</summary>
    public TimeSpan Heartbeat { get; } = TimeSpan.FromSeconds(Math.Min(3, options.SessionTimeout.TotalSeconds * 0.3));

    /// <param name="commits">Whether offsets are committed to the consumer group.</param>
    /// <exception cref="ComponentException">A certificate cannot be read, or credentials are missing.</exception>
    public Dictionary<string, string> ToProperties(bool commits)
    {
        var (tls, sasl) = (options.Authentication.UsedTls, options.Authentication.UsedSasl);
        var fetchBytes = room.Fit(FetchBytesMax, MemoryCosts.FetchedByte).Value;
        var properties = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["bootstrap.servers"] = string.Join(',', options.Brokers),
            ["client.id"] = "weir",
            ["group.id"] = options.Group,
            ["partition.assignment.strategy"] =
                options.Assignor switch { "" => "range", "sticky" => "cooperative-sticky", var other => other },
            ["session.timeout.ms"] = Text(options.SessionTimeout),
            ["heartbeat.interval.ms"] = Text(Heartbeat),
            ["max.poll.interval.ms"] =
                Text(options.SessionTimeout > PollIntervalMax ? options.SessionTimeout : PollIntervalMax),
            // librdkafka commits only offsets that Weir stores explicitly, and those only cover data in the spool.
            ["enable.auto.offset.store"] = "false",
            ["enable.auto.commit"] = commits ? "true" : "false",
            ["auto.commit.interval.ms"] = Text(Turn),
            // The next three settings have the same values as in Alloy.
            ["auto.offset.reset"] = "earliest",
            ["isolation.level"] = "read_uncommitted",
            ["check.crcs"] = "true",
            ["fetch.wait.max.ms"] = Text(Turn),
            ["fetch.max.bytes"] = Text(fetchBytes),
            ["max.partition.fetch.bytes"] = Text(Math.Min(fetchBytes, PartitionBytesMax)),
            // This limits only requests, but librdkafka rejects a value above fetch.max.bytes.
            ["message.max.bytes"] = Text(fetchBytes),
            ["queued.max.messages.kbytes"] = Text(FetchBytesMax / 1024),
            // Fetch again 50 ms after the queue was full. The default of one second would limit throughput to one full
            // queue per second.
            ["fetch.queue.backoff.ms"] = "50",
            ["fetch.error.backoff.ms"] = Text(Turn / 4),
            // Enable end-of-partition events, which show that a partition is readable again even if it has no new
            // messages.
            ["enable.partition.eof"] = "true",
            ["enable.metrics.push"] = "false",
            ["socket.keepalive.enable"] = "true",
            ["dotnet.consumer.consume.result.fields"] = "topic,timestamp",
            ["security.protocol"] = (sasl is null ? "" : "sasl_") + (tls is null ? "plaintext" : "ssl"),
        };
        if (tls is not null) AddTls(tls, properties);
        if (sasl is not null) AddSasl(sasl, properties);
        return properties;
    }

    private void AddTls(TlsOptions tls, Dictionary<string, string> properties)
    {
        _ = new TlsMaterial(tls); // load the files once, for clearer errors than OpenSSL gives
        Add("ssl.ca.location", tls.CaFile);
        Add("ssl.ca.pem", tls.CaPem);
        if (string.IsNullOrEmpty(tls.CaFile) && string.IsNullOrEmpty(tls.CaPem)) Add("ssl.ca.pem", ReadSystemRoots());
        Add("ssl.certificate.location", tls.CertificateFile);
        Add("ssl.certificate.pem", tls.CertificatePem);
        Add("ssl.key.location", tls.KeyFile);
        Add("ssl.key.pem", tls.KeyPem?.Reveal());
        if (tls.InsecureSkipVerify) Add("enable.ssl.certificate.verification", "false");
        // librdkafka has no setting for the TLS version. This TLS 1.2 cipher list requires a pre-shared key, so only
        // TLS 1.3 can succeed.
        if (tls.VersionMin == TlsVersion.Tls13) Add("ssl.cipher.suites", "kPSK");

        void Add(string name, string? value)
        {
            if (!string.IsNullOrEmpty(value)) properties[name] = value;
        }
    }

    /// <summary>Reads the trusted certificates that <c>SSL_CERT_FILE</c> and <c>SSL_CERT_DIR</c> name, because
    /// librdkafka's built-in OpenSSL ignores these variables. As in Go, <c>SSL_CERT_FILE</c> replaces only the default
    /// bundle files, <c>SSL_CERT_DIR</c> replaces only the default folders, and an unreadable file is
    /// skipped.</summary>
    /// <returns>Certificates as PEM; null if neither variable is set.</returns>
    private string? ReadSystemRoots()
    {
        var (file, folders) = (environment("SSL_CERT_FILE") ?? "", environment("SSL_CERT_DIR") ?? "");
        if (file.Length == 0 && folders.Length == 0) return null;
        var files = (folders.Length > 0 ? folders : RootFolders).Split(':').Where(Directory.Exists)
            .SelectMany(folder => Directory.EnumerateFiles(folder, "*", new EnumerationOptions()))
            .Concat(file.Length > 0 ? [file] : RootFiles.Split(':'));
        return string.Join('\n', files.SelectMany(ReadCertificates).Distinct());
    }

    private static List<string> ReadCertificates(string file)
    {
        var found = new List<string>();
        try
        {
            var text = File.ReadAllText(file).AsSpan();
            for (; PemEncoding.TryFind(text, out var pem); text = text[pem.Location.End..])
                if (text[pem.Label] is "CERTIFICATE") found.Add(text[pem.Location].ToString());
            return found;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static void AddSasl(KafkaSaslOptions sasl, Dictionary<string, string> properties)
    {
        properties["sasl.mechanism"] = sasl.Mechanism.Length > 0 ? sasl.Mechanism : "PLAIN";
        if (sasl.Mechanism == KafkaSaslOptions.Bearer) return;
        // Check the credentials here and not at load time, because they often come from environment variables that
        // `weir validate` does not have.
        if (sasl is not { User.Length: > 0, Password.IsEmpty: false })
            throw new ComponentException("user or password is empty: set both in sasl_config");
        (properties["sasl.username"], properties["sasl.password"]) = (sasl.User, sasl.Password.Reveal());
    }

    private static string Text(TimeSpan time) => Text((int)time.TotalMilliseconds);

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}

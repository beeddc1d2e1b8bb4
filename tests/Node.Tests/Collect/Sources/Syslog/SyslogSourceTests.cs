using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Weir.Node.Collect.Sources.Syslog;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Syslog;

/// <summary>The source with real sockets.</summary>
public sealed class SyslogSourceTests : SyslogSourceRig
{
    [Fact]
    public async Task Messages_over_tcp_become_lines_with_the_labels_that_rules_make()
    {
        Options = Options with
        {
            RelabelRules = Copying(
                "__syslog_message_severity", "level", "__syslog_message_facility", "facility",
                "__syslog_message_hostname", "host", "__syslog_message_app_name", "app",
                "__syslog_message_proc_id", "pid", "__syslog_message_msg_id", "id",
                "__syslog_connection_ip_address", "from", "__syslog_connection_hostname", "peer",
                "__syslog_message_sd_a_1_b", "b"),
        };
        var port = await StartAsync(Tcp with { LabelStructuredData = true });

        await SendTcpAsync(port,
            "<165>1 2003-10-11T22:14:15Z h su 12 ID47 [a@1 b=\"x\\]\" c=\"d\"] one\n<11>1 - - - - - - two");

        Assert.Equal(["one", "two"], await Receiver.LinesAsync(2));
        Assert.Equal("""{app="su", b="x]", facility="local4", from="127.0.0.1", host="h", id="ID47", """
            + """job="syslog", level="notice", peer="name-of-127.0.0.1", pid="12"}""", Receiver.Entries[0].Stream);
        Assert.Equal("""{facility="user", from="127.0.0.1", job="syslog", level="error", """
            + """peer="name-of-127.0.0.1"}""", Receiver.Entries[1].Stream);
        Assert.Equal(2, Host.Metrics.Sum("loki_source_syslog_entries_total"));
    }

    [Fact]
    public async Task Incoming_timestamps_and_whole_messages_are_taken_where_asked_for()
    {
        var port = await StartAsync(Tcp with { UseIncomingTimestamp = true, UseWholeMessage = true });
        const string message = "<165>1 2003-10-11T22:14:15Z h su - - - one";

        await SendTcpAsync(port, $"{message}\n{message}\n");

        Assert.Equal([message, message], await Receiver.LinesAsync(2));
        Assert.Equal([1_065_910_455_000_000_000, 1_065_910_455_000_000_001],
            Receiver.Entries.Select(entry => entry.Timestamp));
    }

    [Fact]
    public async Task What_is_malformed_or_too_long_is_delivered_as_it_came_and_what_is_empty_or_unwanted_is_counted()
    {
        Options = Options with
        {
            RelabelRules = new RelabelRules([new RuleOptions
            {
                SourceLabels = ["__syslog_message_app_name"], Regex = "noisy", Action = RelabelAction.Drop,
            }]),
        };
        var port = await StartAsync(Tcp with { MessageBytesMax = 100, UseIncomingTimestamp = true });
        var header = "<13>1 2003-10-11T22:14:15Z - - - - - ";
        var old = "<13>Jan  2 03:04:05 what";

        await SendTcpAsync(port, $"<13>1 - - - - - -\n{old}\n{header}{new string('x', 200)}\n"
            + $"<13>1 - - noisy - - - x\n<13>1 - - noisy - - - {new string('y', 200)}\n"
            + "<13>1 - - - - - - bad \u00ff\n<13>1 - - - - - - end", Encoding.Latin1);

        Assert.Equal([old, header + new string('x', 100 - header.Length), new string('x', 100),
            new string('x', header.Length), "bad \ufffd", "end"], await Receiver.LinesAsync(6));
        Assert.Equal(
            ["parse_error=no version after the priority: set syslog_format to rfc3164 if senders use that",
                "parse_error=it is longer than max_message_length", "parse_error=it is longer than max_message_length",
                "parse_error=it is longer than max_message_length", "", ""],
            Receiver.Entries.Select(entry => entry.Metadata));
        Assert.All(Receiver.Entries, entry => Assert.True(entry.Timestamp > 1_700_000_000_000_000_000));
        Assert.Equal(6, Receiver.Entries.Select(entry => entry.Timestamp).Distinct().Count());
        Assert.Equal(2, Host.Metrics.Sum("loki_source_syslog_parsing_errors_total"));
        Assert.Equal(2, Host.Metrics.Sum("weir_source_syslog_raw_messages_total"));
        Assert.Equal(1, Host.Metrics.Sum("loki_source_syslog_empty_messages_total"));
        Assert.Equal(2, Host.Metrics.Sum("weir_source_syslog_dropped_messages_total"));
        Assert.Equal(1, Host.Metrics.Sum("weir_source_syslog_invalid_bytes_total"));
        Assert.Contains(Host.Log.Lines, line => line.Contains("rfc3164", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_silent_connection_is_closed_after_idle_timeout()
    {
        var port = await StartAsync(Tcp with { IdleTimeout = TimeSpan.FromMilliseconds(50) });
        using var silent = new TcpClient("127.0.0.1", port);

        Assert.Equal(0, await ReadAsync(silent));

        Assert.Equal(1, Host.Metrics.Sum("weir_source_syslog_closed_connections_total"));
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public async Task A_sender_over_tcp_waits_while_the_pipeline_is_full_and_nothing_is_lost()
    {
        const int lines = 200_000;
        var port = await StartAsync(Tcp);
        Receiver.Close();
        var text = string.Concat(Enumerable.Range(0, lines).Select(i => $"<13>1 - - - - - - line {i}\n"));
        var sending = SendTcpAsync(port, text);
        using var other = new TcpClient("127.0.0.1", port);
        await other.GetStream().WriteAsync("<13>1 - - - - - - other"u8.ToArray());
        await UntilAsync(() => Host.Metrics.Sum("loki_source_syslog_entries_total") > 1);
        Assert.True(Host.Metrics.Sum("loki_source_syslog_entries_total") < lines);

        Receiver.Open();
        await sending;

        other.Close();
        var received = await Receiver.LinesAsync(lines + 1);
        Assert.Equal(Enumerable.Range(0, lines).Select(i => $"line {i}"), received.Where(line => line != "other"));
    }

    [Fact]
    public async Task Other_labels_leave_connections_open()
    {
        var port = await StartAsync(Tcp);
        using var sender = new TcpClient("127.0.0.1", port);
        await sender.GetStream().WriteAsync("<13>1 - - - - - - a\n"u8.ToArray());
        await Receiver.LinesAsync(1);

        await ApplyAsync(Tcp with { Labels = new Dictionary<string, string> { ["job"] = "new" } });
        await Host.ReportedAsync(HealthState.Healthy, "listens");
        await UntilAppliedAsync(sender, """{job="new"}""");

        Assert.Equal(port, PortOf(0));
    }

    [Fact]
    public async Task A_known_udp_sender_gets_its_host_name_once_a_new_rule_uses_it()
    {
        var message = "<13>1 - - - - - - a"u8.ToArray();
        using var sender = new UdpClient("127.0.0.1", await StartAsync(Udp));
        await sender.SendAsync(message);
        await Receiver.LinesAsync(1);

        var rules = Copying("__syslog_connection_ip_address", "from", "__syslog_connection_hostname", "peer");
        Options = Options with { RelabelRules = rules };
        await ApplyAsync(Udp);
        for (var sent = 2; !Receiver.Entries[^1].Stream.Contains("from=", StringComparison.Ordinal); sent++)
        {
            await sender.SendAsync(message);
            await Receiver.LinesAsync(sent);
        }

        Assert.Equal("""{from="127.0.0.1", job="syslog", peer="name-of-127.0.0.1"}""", Receiver.Entries[^1].Stream);
    }

    [Fact]
    public async Task A_listener_that_is_gone_closes_its_socket_and_a_new_one_opens_its_own()
    {
        var port = await StartAsync(Tcp);

        await ApplyAsync(Udp);
        await Host.ReportedAsync(HealthState.Healthy, "listens on 127.0.0.1");

        await UntilAsync(() => Source.Status is SyslogStatus { Listeners: [{ Protocol: "udp", Bound: not null }] });
        // A process that another test starts has a copy of the socket until it runs its program.
        await UntilAsync(IsRefused);

        bool IsRefused()
        {
            using var sender = new TcpClient();
            return Record.Exception(() => sender.Connect(IPAddress.Loopback, port)) is SocketException;
        }
    }

    [Fact]
    [Provokes("listener.address_in_use")]
    public async Task A_taken_address_is_told_and_tried_again()
    {
        using var taken = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        taken.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        taken.Listen();

        await OpenAsync(Tcp with { Address = taken.LocalEndPoint!.ToString()! });

        await Host.FaultAsync("listener.address_in_use", "127.0.0.1:");
    }

    [Theory]
    [InlineData("<13>1 - - - - - - one", "one")]
    [InlineData("<13>1 - - - - - - one\n", "one")]
    [InlineData("<13>1 - - - - - - one\ntwo\n", "one\ntwo")]
    [InlineData("<13>1 - - - - - - one\n<13>1 - - - - - - two\n", "one|two")]
    [InlineData("<13>1 - - - - - - <a>\n<b/>\n</a>", "<a>\n<b/>\n</a>")]
    [InlineData("3 disks failed:\nsda", "3 disks failed:\nsda")]
    [InlineData("21 <13>1 - - - - - - one", "one")]
    public async Task Datagrams_become_lines(string datagram, string expected)
    {
        var port = await StartAsync(Udp);

        await SendUdpAsync(port, datagram);

        Assert.Equal(expected.Split('|'), await Receiver.LinesAsync(expected.Split('|').Length));
    }

    [Fact]
    public async Task Datagrams_that_find_the_queue_full_are_counted_one_by_one()
    {
        var port = await StartAsync(Udp with { MessageBytesMax = 65_535 });
        Receiver.Close();
        using var sender = new UdpClient("127.0.0.1", port);
        var datagram = Encoding.UTF8.GetBytes($"<13>1 - - - - - - {new string('x', 60_000)}");
        var sent = 0;
        while (Host.Metrics.Sum("weir_source_syslog_dropped_messages_total") == 0)
        {
            await sender.SendAsync(datagram);
            sent++;
            await Task.Yield();
        }

        Receiver.Open();
        await UntilAsync(() =>
            Receiver.Entries.Count + Host.Metrics.Sum("weir_source_syslog_dropped_messages_total") >= sent);

        Assert.Equal(sent, Receiver.Entries.Count + Host.Metrics.Sum("weir_source_syslog_dropped_messages_total"));
    }

    [Fact]
    public async Task Over_tls_a_handshake_that_fails_costs_only_its_connection()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));
        var port = await StartAsync(Tcp with
        {
            Tls = new TlsOptions
            {
                CertificatePem = certificate.ExportCertificatePem(),
                KeyPem = new Secret(key.ExportPkcs8PrivateKeyPem()),
            },
        });
        using var plain = new TcpClient("127.0.0.1", port);
        await plain.GetStream().WriteAsync("<13>1 - - - - - - not for me\n"u8.ToArray());
        await UntilAsync(() => Host.Metrics.Sum("weir_source_syslog_closed_connections_total") == 1);

        using var client = new TcpClient("127.0.0.1", port);
        await using var secured = new SslStream(client.GetStream(), false, (_, _, _, _) => true);
        await secured.AuthenticateAsClientAsync("localhost");
        await secured.WriteAsync("<13>1 - - - - - - in private\n"u8.ToArray());

        Assert.Equal(["in private"], await Receiver.LinesAsync(1));
    }

    [Fact]
    public async Task Raw_lines_are_delivered_as_they_are()
    {
        var port = await StartAsync(Tcp with { Format = SyslogFormat.Raw });

        await SendTcpAsync(port, "12 anything\n{\"a\":1}\n");

        Assert.Equal(["12 anything", "{\"a\":1}"], await Receiver.LinesAsync(2));
    }

    [Theory]
    [InlineData("--tcp --rfc5424", "rfc5424")]
    [InlineData("--tcp --rfc5424 --octet-count", "rfc5424")]
    [InlineData("--udp --rfc5424", "rfc5424")]
    [InlineData("--tcp --rfc3164", "rfc3164")]
    [InlineData("--udp --rfc3164", "rfc3164")]
    public async Task Messages_of_logger_are_read(string arguments, string format)
    {
        Options = Options with { RelabelRules = Copying("__syslog_message_app_name", "app") };
        var listener = arguments.Contains("--udp", StringComparison.Ordinal) ? Udp : Tcp;
        var port = await StartAsync(listener with
        {
            Format = format == "rfc3164" ? SyslogFormat.Rfc3164 : SyslogFormat.Rfc5424,
            UseIncomingTimestamp = true,
        });

        using var logger = Process.Start("logger", $"-n 127.0.0.1 -P {port} {arguments} -t tried hello there");
        await logger.WaitForExitAsync();

        Assert.Equal(["hello there"], await Receiver.LinesAsync(1));
        Assert.Equal("""{app="tried", job="syslog"}""", Receiver.Entries[0].Stream);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public async Task Messages_that_nothing_takes_before_the_end_are_counted()
    {
        const string Dropped = "weir_source_syslog_dropped_messages_total";
        var port = await StartAsync(Udp);
        Receiver.Close();
        await SendUdpAsync(port, "21 <13>1 - - - - - - one21 <13>1 - - - - - - two21 <13>1 - - - - - - six");
        await UntilAsync(() => Host.Metrics.Sum("loki_source_syslog_entries_total") > 0);

        await Stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Running);

        Assert.Empty(Receiver.Entries);
        Assert.Equal(3, Host.Metrics.Sum(Dropped));
        Assert.Contains($"{Dropped}{{component_id=\"loki.source.syslog.t\",reason=\"given_up\"}} 3",
            Host.Metrics.Render(), StringComparison.Ordinal);
    }

    private static RelabelRules Copying(params string[] pairs) => new(pairs.Chunk(2).Select(pair =>
        new RuleOptions { SourceLabels = [pair[0]], TargetLabel = pair[1] }));

    /// <returns>0 when the other side closed it.</returns>
    private static async Task<int> ReadAsync(TcpClient client) =>
        await client.GetStream().ReadAsync(new byte[1]).AsTask().WaitAsync(TimeSpan.FromSeconds(30));

    private static async Task UntilAsync(Func<bool> holds)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (!holds()) await Task.Delay(10, limit.Token);
    }

    private async Task UntilAppliedAsync(TcpClient sender, string stream)
    {
        for (var i = 2; Receiver.Entries[^1].Stream != stream; i++)
        {
            await sender.GetStream().WriteAsync("<13>1 - - - - - - b\n"u8.ToArray());
            await Receiver.LinesAsync(i);
        }
    }
}

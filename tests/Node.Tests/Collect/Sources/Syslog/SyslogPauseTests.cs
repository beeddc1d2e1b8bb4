using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Sockets;
using Weir.Node.Tests.OperatingSystem.Sockets;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Stages;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Syslog;

/// <summary>The clock stands still, so a pause lasts until something ends it.</summary>
public sealed class SyslogPauseTests() : SyslogSourceRig(new ManualTime())
{
    private ManualTime Time => (ManualTime)Host.Time;

    [Theory]
    [InlineData("tcp", false)]
    [InlineData("tcp", true)]
    [InlineData("tls", false)]
    [InlineData("tls", true)]
    [InlineData("udp", false)]
    [InlineData("udp", true)]
    public async Task A_stop_or_a_reload_during_a_pause_loses_nothing(string protocol, bool isReload)
    {
        await using var sender = await ConnectAsync(protocol);
        var written = await WriteUntilPausedAsync(sender);
        // More than one read returns, so with TLS some records are buffered above the socket.
        for (var i = 0; i < 200; i++) await WriteAsync(sender, written++);

        if (isReload) await ApplyAsync(protocol == "udp" ? Tcp : Udp);
        else await Stop.CancelAsync();

        Assert.Equal(Pauses.Lines(written), await Receiver.LinesAsync(written));
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("tls")]
    [InlineData("udp")]
    public async Task Lines_that_get_their_time_on_arrival_keep_their_order(string protocol)
    {
        await using var sender = await ConnectAsync(protocol);
        var written = await WriteUntilPausedAsync(sender);

        for (var tick = 0; tick < 3; tick++)
        {
            for (var i = 0; i < 200; i++) await WriteAsync(sender, written++);
            await Time.TickUntilAsync("all lines", () => Receiver.Entries.Count == written);
        }

        Assert.Equal(Pauses.Lines(written), Receiver.Lines);
        Assert.All(Receiver.Entries.Zip(Receiver.Entries.Skip(1)),
            pair => Assert.True(pair.First.Timestamp < pair.Second.Timestamp));
    }

    [Theory]
    [InlineData("Tls12")]
    [InlineData("Tls13")]
    public async Task A_tls_sender_that_never_reads_and_exits_during_a_pause_loses_nothing(string version)
    {
        using var client = new TcpClient("127.0.0.1", await StartAsync(Tcp with { Tls = CreateTls() }));
        await using var sender = await SecureAsync(client.GetStream(), Enum.Parse<SslProtocols>(version));
        var written = await WriteUntilPausedAsync(sender);

        for (var i = 0; i < 200; i++) await WriteAsync(sender, written++);
        var unread = client.Available;
        client.Client.Close(); // without a shutdown, as at the exit of a process

        Assert.Equal(0, unread);
        Assert.Equal(Pauses.Lines(written), await Receiver.LinesAsync(written));
    }

    [Fact]
    public async Task After_a_sender_has_reset_its_connection_new_connections_do_not_pause()
    {
        var port = await StartAsync(Tcp);
        await ResetAsync(port, lines: 1);
        using var sender = new TcpClient("127.0.0.1", port) { NoDelay = true };

        for (var line = 1; line <= 20; line++)
        {
            await WriteAsync(sender.GetStream(), line);
            await Receiver.LinesAsync(line + 1);
            Time.Advance(Pauses.LineGap);
        }

        Assert.Equal(Pauses.Lines(21), Receiver.Lines);
    }

    [Fact]
    public async Task The_reset_of_a_health_check_does_not_end_the_pauses()
    {
        var port = await StartAsync(Tcp);
        await ResetAsync(port, lines: 0);
        using var sender = new TcpClient("127.0.0.1", port) { NoDelay = true };

        await WriteUntilPausedAsync(sender.GetStream());

        Assert.True(Time.IsPausing());
    }

    [Fact]
    public void Rate_limits_credit_the_longest_pauses_of_files_and_connections()
    {
        Assert.InRange(UnixNanoseconds.Of(ReadGap.AfterShortRead + ReadTick.Interval), 0, ReadPause.LengthMax);
        Assert.InRange(UnixNanoseconds.Of(ReadPace.QuietTime + ReadTick.Interval), 0, ReadPause.QuietTime);
    }

    [Fact]
    public async Task Equal_lines_that_connections_send_at_the_same_moment_get_different_timestamps()
    {
        var port = await StartAsync(Tcp);

        for (var i = 0; i < 3; i++) await SendTcpAsync(port, "<13>1 - - - - - - same\n<13>1 - - - - - - same\n");
        await Receiver.LinesAsync(6);

        Assert.Equal(6, Receiver.Entries.DistinctBy(entry => entry.Timestamp).Count());
    }

    [Fact]
    public async Task A_sender_that_writes_during_a_pause_is_not_idle()
    {
        const int Lines = 40;
        var port = await StartAsync(Tcp with { IdleTimeout = 3 * Pauses.LineGap }); // shorter than a pause
        using var sender = new TcpClient("127.0.0.1", port) { NoDelay = true };

        for (var i = 0; i < Lines; i++)
        {
            await WriteAsync(sender.GetStream(), i);
            await Task.Delay(2); // the reader usually keeps up, and so pauses
            Time.Advance(Pauses.LineGap);
            await Task.Delay(2);
        }

        sender.Close();
        Assert.Equal(Pauses.Lines(Lines), await Receiver.LinesAsync(Lines));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_udp_burst_that_is_larger_than_the_queue_loses_nothing(bool isAfterQuietTime)
    {
        const int Block = 40; // fits the smallest buffer that a kernel grants
        await using var sender = await ConnectAsync("udp");
        var written = await WriteUntilPausedAsync(sender);
        if (isAfterQuietTime) Time.Advance(ReadPace.QuietTime);
        var datagram = Encoding.UTF8.GetBytes($"<13>1 - - - - - - {new string('x', 2000)}");

        for (var bytes = 0; bytes < 1.25 * DatagramQueue.BytesMax; bytes += Block * datagram.Length)
        {
            for (var i = 0; i < Block; i++, written++) await sender.WriteAsync(datagram);
            await Signals.PollAsync("an empty socket", () => CountReceived() >= written);
        }

        await Time.TickUntilAsync("all lines", () => Receiver.Entries.Count == written);
        Assert.Equal(0, Host.Metrics.Sum("weir_source_syslog_dropped_messages_total"));
    }

    [Fact]
    public async Task A_datagram_has_the_time_of_its_arrival_and_at_rest_no_timer_runs()
    {
        await using var sender = await ConnectAsync("udp");
        var written = await WriteUntilPausedAsync(sender);
        var arrival = UnixNanoseconds.Of(Time.GetUtcNow());
        await WriteAsync(sender, written++);
        await Signals.PollAsync("an empty socket", () => CountReceived() >= written);

        await Time.TickUntilAsync("all lines", () => Receiver.Entries.Count == written);
        Time.Advance(ReadPace.QuietTime);
        await Time.TickUntilAsync("no timer", () => Time.NextDue is null);

        Assert.InRange(Receiver.Entries[^1].Timestamp, arrival, arrival + written);
    }

    private static Task WriteAsync(Stream sender, int number) =>
        sender.WriteAsync(Encoding.UTF8.GetBytes($"<13>1 - - - - - - line {number}\n")).AsTask();

    private static TlsOptions CreateTls()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));
        return new TlsOptions
        {
            CertificatePem = certificate.ExportCertificatePem(),
            KeyPem = new Secret(key.ExportPkcs8PrivateKeyPem()),
        };
    }

    private long CountReceived() => Receiver.Entries.Count + Source.ReadProgress().Unread.Sum(one => one.Amount);

    private Task<int> WriteUntilPausedAsync(Stream sender) =>
        Time.WriteUntilPausedAsync(number => WriteAsync(sender, number), () => Receiver.Entries.Count);

    private async Task<Stream> ConnectAsync(string protocol)
    {
        var tls = protocol == "tls" ? CreateTls() : null;
        var port = await StartAsync(protocol == "udp" ? Udp : Tcp with { Tls = tls });
        if (protocol == "udp") return new DatagramStream(port);
        var plain = new TcpClient("127.0.0.1", port) { NoDelay = true }.GetStream();
        return tls is null ? plain : await SecureAsync(plain, SslProtocols.None);
    }

    private async Task ResetAsync(int port, int lines)
    {
        const string Connections = "weir_source_syslog_connections";
        using var sender = new TcpClient("127.0.0.1", port);
        for (var i = 0; i < lines; i++) await WriteAsync(sender.GetStream(), i);
        await Receiver.LinesAsync(lines);
        await Signals.PollAsync("the connection", () => Host.Metrics.Sum(Connections) == 1);
        sender.Client.Close(timeout: 0);
        await Signals.PollAsync("the end of the connection", () => Host.Metrics.Sum(Connections) == 0);
    }

    private static async Task<Stream> SecureAsync(Stream plain, SslProtocols versions)
    {
        var secured = new SslStream(
            plain, false, (_, presented, _, _) => presented is X509Certificate2 { Subject: "CN=localhost" });
        await secured.AuthenticateAsClientAsync("localhost", null, versions, checkCertificateRevocation: false);
        return secured;
    }

    /// <summary>Sends each write as a datagram.</summary>
    private sealed class DatagramStream(int port) : MemoryStream
    {
        private readonly UdpClient _client = new("127.0.0.1", port);

        public override async ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            await _client.SendAsync(buffer, cancellationToken);

        protected override void Dispose(bool disposing)
        {
            if (disposing) _client.Dispose();
            base.Dispose(disposing);
        }
    }
}

using System.Net.Security;
using System.Net.Sockets;
using Weir.Node.Collect.Sources.Syslog;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Tests.Collect.Sources.Syslog;

/// <summary>What firewalls, switches and storage devices send, and how they connect.</summary>
public sealed class DeviceMessageTests : SyslogSourceRig
{
    [Theory]
    [InlineData("__syslog_message_sd_(.+)", "junos_2636_1_source_address")]
    [InlineData("__syslog_message_sd_junos_2636_1_(.+)", "source_address")]
    [InlineData(@"__syslog_message_sd_junos_2636\.1_(.+)", "source_address")]
    [InlineData("__syslog_message_sd_junos_(.+)", "_2636_1_source_address")]
    public async Task Names_from_structured_data_are_those_that_Loki_takes(string pattern, string name)
    {
        var rule = new RuleOptions { Action = RelabelAction.LabelMap, Regex = pattern };
        Options = Options with { RelabelRules = new RelabelRules([rule]) };
        var port = await StartAsync(Tcp with { LabelStructuredData = true });

        await SendTcpAsync(port, """<14>1 - - - - - [junos@2636.1 source-address="192.0.2.7" ][meta ] closed""");

        Assert.Equal(["closed"], await Receiver.LinesAsync(1));
        Assert.Contains(
            $"{name}=\"192.0.2.7\"", Receiver.Entries[0].Stream.Trim('{', '}').Split(", "), StringComparer.Ordinal);
    }

    [Theory]
    [InlineData(SyslogFormat.Rfc3164, "<13>Dec  7 12:23:16 h a: one\r\n<14>Dec  7 12:23:16 h a: two\n", "one|two")]
    [InlineData(SyslogFormat.Rfc3164, "<13>one <14>x\n<b>\n<192>y\n z\n<14>two", "one <14>x\n<b>\n<192>y\n z|two")]
    [InlineData(SyslogFormat.Rfc5424, "<13>1 - - - - - - one\n<3> left\n<14>1 - - - - - - two", "one\n<3> left|two")]
    public async Task A_datagram_is_split_only_before_a_valid_header(SyslogFormat format, string datagram, string lines)
    {
        var port = await StartAsync(Udp with { Format = format });

        await SendUdpAsync(port, datagram);

        Assert.Equal(lines.Split('|'), await Receiver.LinesAsync(2));
    }

    [Fact]
    public async Task A_head_that_cannot_be_read_is_marked_and_counted_and_keeps_its_severity()
    {
        var rule = new RuleOptions { SourceLabels = ["__syslog_message_severity"], TargetLabel = "level" };
        Options = Options with { RelabelRules = new RelabelRules([rule]) };
        var port = await StartAsync(Udp with { Format = SyslogFormat.Rfc3164 });

        await SendUdpAsync(port, "<11>Dec 40 12:23:16 h app: text");

        Assert.Equal(["Dec 40 12:23:16 h app: text"], await Receiver.LinesAsync(1));
        Assert.Equal("""{job="syslog", level="error"}""", Receiver.Entries[0].Stream);
        Assert.StartsWith("parse_error=the time", Receiver.Entries[0].Metadata, StringComparison.Ordinal);
        Assert.Equal(1, Host.Metrics.Sum("loki_source_syslog_parsing_errors_total"));
    }

    [Fact]
    public async Task A_listener_shows_its_chain_takes_a_renewed_one_and_keeps_the_last_good_one()
    {
        using var secret = new SecretVolume("spring");
        var port = await StartAsync(Tcp with { Tls = secret.Options with { CaFile = "" } });
        var first = await ShownAsync(port, secret);

        secret.Renew("summer");
        var second = await ShownAsync(port, secret);
        await File.WriteAllTextAsync(secret.KeyFile, "half of a k");

        Assert.Equal(("CN=spring", "CN=summer", "CN=summer"), (first, second, await ShownAsync(port, secret)));
        Assert.Contains(Host.Log.Lines, line => line.Contains(secret.KeyFile, StringComparison.Ordinal));
    }

    private static async Task<string> ShownAsync(int port, SecretVolume secret)
    {
        using var sender = new TcpClient("127.0.0.1", port);
        await using var secured = new SslStream(sender.GetStream());
        var tls = new TlsOptions { CaFile = secret.RootFile, ServerName = "localhost" };
        await secured.AuthenticateAsClientAsync(new TlsMaterial(tls).ToClientOptions());
        return secured.RemoteCertificate!.Subject;
    }
}

using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.Tests.Collect.Sources.Reloads;
using Weir.Node.Tests.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Syslog;

/// <summary>Runs the configuration of <c>docs/syslog.md</c>. Only its address and destination are changed.</summary>
public sealed class SyslogGuideTests : FaultTrial
{
    /// <summary>Captured from rsyslog 8.2302 with <c>*.* @HOST</c>, one message in each datagram. With
    /// <c>*.* @@HOST</c>, it sent the same bytes over TCP, and a line feed after each message.</summary>
    private static readonly string[] FromRsyslog =
    [
        "<38>Jan  4 21:04:04 web-1 sshd[811]: Accepted publickey for ann",
        "<20>Jan  4 21:04:04 web-1 postfix/smtpd[902]: warning: hostname does not resolve",
        "<11>Jan  4 21:04:04 web-1 backup: cannot open /srv/backup",
    ];

    /// <summary>Not captured, but written in the forms of routers: with Cisco's fields, without a host name, and
    /// without a header.</summary>
    private static readonly string[] FromRouters =
    [
        "<187>237: r1: *Jan  8 19:46:03.295: %LINK-3-UPDOWN: Interface Gi0/1, changed state to down",
        "<30>Jan  8 19:46:03 dnsmasq-dhcp[1234]: DHCPACK(br-lan) 192.0.2.7",
        "<28>system,warning login failure",
    ];

    private readonly int _port = LoopbackPort.Pick();

    public override Task InitializeAsync()
    {
        var guide = File.ReadAllText(Path.Combine(Repository.Root, "docs", "syslog.md"));
        var configuration = guide.Split("```alloy\n")[1].Split("```")[0];
        return StartAsync(configuration
            .Replace("0.0.0.0:5514", $"127.0.0.1:{_port}", StringComparison.Ordinal)
            .Replace("loki.write.default", "loki.write.out", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(ProtocolType.Udp)]
    [InlineData(ProtocolType.Tcp)]
    public async Task Lines_of_rsyslog_get_their_host_program_and_level(ProtocolType protocol)
    {
        var delivered = await DeliverAsync(protocol, FromRsyslog);

        Assert.Equal(
            [
                """{app="backup", host="web-1", job="syslog", level="error"} cannot open /srv/backup""",
                """{app="postfix/smtpd", host="web-1", job="syslog", level="warning"} """
                    + "warning: hostname does not resolve",
                """{app="sshd", host="web-1", job="syslog", level="informational"} Accepted publickey for ann""",
            ],
            delivered);
    }

    [Theory]
    [InlineData(ProtocolType.Udp)]
    [InlineData(ProtocolType.Tcp)]
    public async Task Lines_of_routers_get_the_address_of_the_sender_if_they_name_no_host(ProtocolType protocol)
    {
        var delivered = await DeliverAsync(protocol, FromRouters);

        Assert.Equal(
            [
                """{app="%LINK-3-UPDOWN", host="r1", job="syslog", level="error"} """
                    + "Interface Gi0/1, changed state to down",
                """{app="dnsmasq-dhcp", host="127.0.0.1", job="syslog", level="informational"} """
                    + "DHCPACK(br-lan) 192.0.2.7",
                """{host="127.0.0.1", job="syslog", level="warning"} system,warning login failure""",
            ],
            delivered);
    }

    /// <returns>The stream and the line of each entry, sorted. A parse error would follow them.</returns>
    private async Task<IEnumerable<string>> DeliverAsync(ProtocolType protocol, string[] messages)
    {
        var isUdp = protocol == ProtocolType.Udp;
        using var listener = new Input(isUdp ? InputKind.SyslogUdp : InputKind.SyslogTcp, _port);
        await listener.GetSocketAsync();
        using var sender = new Socket(isUdp ? SocketType.Dgram : SocketType.Stream, protocol);
        await sender.ConnectAsync(IPAddress.Loopback, _port);
        foreach (var message in messages)
            await sender.SendAsync(Encoding.UTF8.GetBytes(isUdp ? message : $"{message}\n"));

        await Signals.PollAsync("a line for each message", () => Lines.Count >= messages.Length);
        return Loki.Pushes.SelectMany(push => push.Entries)
            .Select(entry => $"{entry.Stream} {entry.Line}{entry.Metadata}").Order(StringComparer.Ordinal);
    }
}

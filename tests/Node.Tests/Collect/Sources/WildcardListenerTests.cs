using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Syslog;
using Weir.Node.Tests.Application.Wiring;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources;

/// <summary>A source on 0.0.0.0 accepts both address families.</summary>
public sealed class WildcardListenerTests
{
    [Theory]
    [InlineData("0.0.0.0:514", true, "[::]:514 0.0.0.0:514")]
    [InlineData("0.0.0.0:514", false, "0.0.0.0:514")]
    [InlineData("[::]:514", true, "[::]:514")]
    [InlineData("[::]:514", false, "0.0.0.0:514")]
    [InlineData("127.0.0.1:514", true, "127.0.0.1:514")]
    [InlineData("[::1]:514", false, "[::1]:514")]
    public void A_wildcard_means_the_families_that_the_kernel_has(string configured, bool hasIPv6, string tried) =>
        Assert.Equal(tried, string.Join(' ', ListenAddress.ListCandidates(IPEndPoint.Parse(configured), hasIPv6)
            .Select(address => address.ToString())));

    [Theory]
    [InlineData(ProtocolType.Tcp)]
    [InlineData(ProtocolType.Udp)]
    public async Task Senders_of_both_families_are_labelled_with_their_own_addresses(ProtocolType protocol)
    {
        await using var graph = new ConfiguredGraph();
        await graph.LoadAsync($$"""
            loki.source.syslog "s" {
              forward_to    = [OUT]
              relabel_rules = RULES(__syslog_connection_ip_address)
              listener {
                address  = "0.0.0.0:0"
                protocol = "{{protocol.ToString().ToLowerInvariant()}}"
              }
            }
            """);
        await graph.HealthAsync("loki.source.syslog.s", "listens on");
        var port = IPEndPoint.Parse(((SyslogStatus)graph["loki.source.syslog.s"].Status!).Listeners[0].Bound!).Port;
        IPAddress[] senders = HasIPv6Loopback() ? [IPAddress.Loopback, IPAddress.IPv6Loopback] : [IPAddress.Loopback];

        foreach (var (index, address) in senders.Index())
        {
            var type = protocol == ProtocolType.Tcp ? SocketType.Stream : SocketType.Dgram;
            using var sender = new Socket(address.AddressFamily, type, protocol);
            await sender.ConnectAsync(address, port);
            await sender.SendAsync(Encoding.UTF8.GetBytes("<13>1 - - - - - - text\n"));

            Assert.Equal($"text {{copy={address}}}", (await graph.EntriesAsync(index + 1))[index]);
        }
    }

    [Fact]
    public void A_port_that_another_socket_has_for_IPv6_is_still_opened_for_IPv4()
    {
        var wanted = new IPEndPoint(IPAddress.Any, LoopbackPort.Pick());
        using var other = HasIPv6Loopback()
            ? ListenAddress.Bind(new(IPAddress.IPv6Loopback, wanted.Port), SocketType.Dgram, ProtocolType.Udp) : null;

        using var socket = ListenAddress.Bind(wanted, SocketType.Dgram, ProtocolType.Udp);

        var bound = (IPEndPoint)socket.LocalEndPoint!;
        Assert.Equal(other is null && Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, bound.Address);
    }

    // Containers often have IPv6 sockets, but no IPv6 address.
    private static bool HasIPv6Loopback() => File.Exists("/proc/self/net/if_inet6")
        && File.ReadLines("/proc/self/net/if_inet6").Any(line => line.EndsWith(" lo", StringComparison.Ordinal));
}

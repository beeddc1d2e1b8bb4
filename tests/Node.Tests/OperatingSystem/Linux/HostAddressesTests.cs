using System.Net;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Tests.OperatingSystem.Linux;

public sealed class HostAddressesTests : IDisposable
{
    private const string Loopback = "  |-- 0.0.0.0\n   /0 universe UNICAST\n  |-- 127.0.0.1\n   /32 host LOCAL\n";
    private const string Ethernet = Loopback + "  |-- 192.0.2.2\n   /32 host LOCAL\n";
    private const string Global = "fd000000000000000000000000000002 04 40 00 82     eth0\n";
    private const string LinkLocal = "fe800000000000000000000000000001 04 40 20 80     eth0\n";

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-net-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(Loopback, "0.0.0.0:514", "[::]:514")]
    [InlineData(Loopback, "127.0.0.1:514", "127.0.0.1:514")]
    [InlineData(Ethernet, "0.0.0.0:514", "0.0.0.0:514")]
    [InlineData("", "0.0.0.0:514", "0.0.0.0:514")]
    [InlineData(null, "0.0.0.0:514", "0.0.0.0:514")]
    public void The_wildcard_accepts_IPv6_only_on_a_host_without_IPv4(string? routes, string configured, string bound)
    {
        if (routes is not null) File.WriteAllText(Path.Combine(_folder, "fib_trie"), routes);

        Assert.Equal(bound, new HostAddresses(_folder).Resolve(IPEndPoint.Parse(configured)).ToString());
    }

    [Theory]
    [InlineData(Ethernet, Global, true)]
    [InlineData(Ethernet, LinkLocal, false)]
    [InlineData(Loopback, Global, false)]
    public void A_dual_stack_host_has_addresses_of_both_families(string routes, string addresses, bool expected)
    {
        File.WriteAllText(Path.Combine(_folder, "fib_trie"), routes);
        File.WriteAllText(Path.Combine(_folder, "if_inet6"), addresses);

        Assert.Equal(expected, new HostAddresses(_folder).IsDualStack);
    }
}

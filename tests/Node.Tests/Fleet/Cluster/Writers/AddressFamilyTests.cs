using System.Net;
using System.Net.Sockets;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Writers;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

public sealed class AddressFamilyTests
{
    /// <param name="names">The addresses of each writer's name.</param>
    [Theory]
    [InlineData("fd00::1 | fd00::2", AddressFamily.InterNetworkV6)]
    [InlineData("fd00::1 10.0.0.1 | fd00::2 | ", AddressFamily.InterNetworkV6)]
    [InlineData("fd00::1 10.0.0.1 | 10.0.0.2", AddressFamily.InterNetwork)]
    [InlineData("fd00::1 10.0.0.1", null)]
    [InlineData("fd00::1 | 10.0.0.2", null)]
    [InlineData("", null)]
    public void Names_require_the_only_family_that_they_share(string names, AddressFamily? required) =>
        Assert.Equal(required, NameFamilies.FindRequired([.. names.Split('|').Select(Parse)]));

    [Theory]
    [InlineData("127.0.0.1 fd00::1 10.0.0.1 10.0.0.2", "10.0.0.1")]
    [InlineData("127.0.0.1 ::1 fe80::1 fd00::1", "fd00::1")]
    [InlineData("::1 fe80::1", "127.0.0.1")]
    public void A_writer_advertises_IPv6_only_without_an_IPv4_address(string own, string advertised) =>
        Assert.Equal(IPAddress.Parse(advertised), WriterAddress.ChooseOwn(Parse(own)));

    private static IPAddress[] Parse(string addresses) =>
        [.. addresses.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPAddress.Parse)];
}

using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

[Needs(Need.Namespaces)]
public sealed class IPv6FleetTests(ITestOutputHelper output)
{
    [Fact]
    public Task Two_hosts_and_two_writers_deliver_without_IPv4() => TrialFleet.TryAsync(output, DeliverAsync);

    /// <summary>The first writer advertises a name, and the second the address that it finds itself.</summary>
    private static async Task DeliverAsync(TrialFleet fleet)
    {
        fleet.IsIPv6Only = true;
        await fleet.GrowAsync(writers: 2, hosts: 2);
        var (named, names) = (fleet.Writers[0], Path.Combine(fleet.Folder, "hosts"));
        await File.WriteAllTextAsync(names, $"{named.Machine.Address} w0.test\n");
        foreach (var node in fleet.Writers.Concat(fleet.Hosts)) node.Machine.HostsFile = names;
        named.Flags.Add("--cluster.advertise-addr=w0.test");

        await fleet.StartAsync(writers: 2, hosts: 2);
        await named.StopAsync();
        await fleet.Lines.FlowAsync(fleet.Hosts);

        await fleet.Lines.ArrivedOnceAsync();
    }
}

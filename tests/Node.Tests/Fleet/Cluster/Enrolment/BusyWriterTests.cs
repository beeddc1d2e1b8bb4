using System.Net;
using System.Net.Sockets;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Enrolment;

[Trait("Kind", "Slow")]
public sealed class BusyWriterTests
{
    [Fact]
    public async Task A_join_repeats_a_handshake_that_timed_out_but_not_one_that_was_closed()
    {
        using var writer = new TcpListener(IPAddress.Loopback, 0);
        writer.Start();
        var expiry = TimeProvider.System.GetUtcNow().AddHours(1);
        var token = Authority.Create(1).CreateToken([$"{writer.LocalEndpoint}"], false, expiry, []);

        var joining = Enroller.EnrolAsync(Membership.Create(""), token, "host", TimeProvider.System, default);
        using var unanswered = await writer.AcceptSocketAsync().WaitAsync(Signals.Patience);
        var repeated = await writer.AcceptSocketAsync().WaitAsync(Signals.Patience);
        repeated.Dispose();

        await Assert.ThrowsAsync<EnrolmentException>(() => joining);
        Assert.False(writer.Pending());
    }
}

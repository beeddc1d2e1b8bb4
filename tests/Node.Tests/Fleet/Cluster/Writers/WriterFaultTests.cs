using System.Net;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Writers;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

/// <summary>Faults of a writer that take too long to provoke with real processes.</summary>
public sealed class WriterFaultTests
{
    private readonly ManualTime _time = new(TimeProvider.System.GetUtcNow());
    private readonly RecordingLog _log = new();
    private readonly Membership _member = Membership.Create("");

    [Theory]
    [InlineData(false, "fleet.rotation_unfinished")]
    [InlineData(true, null)]
    [Provokes("fleet.rotation_unfinished")]
    public void A_rotation_is_a_problem_if_it_is_still_open_after_a_day(bool isFinished, string? code)
    {
        var rotating = Authority.Create(16).StartRotation([_member.Id], _time.GetUtcNow());
        var keys = CreateKeys(isFinished ? rotating.FinishRotation() : rotating);

        Assert.Null(keys.Trouble);
        _time.Advance(TimeSpan.FromHours(25));
        Assert.Equal(code, keys.Trouble?.Code);
    }

    [Fact]
    [Provokes("fleet.writer_isolated")]
    public void A_writer_is_isolated_if_it_has_not_joined_after_half_a_minute()
    {
        var events = new NodeEvents(_log, new MetricRegistry());
        var address = new WriterAddress(new IPEndPoint(IPAddress.Loopback, 1), "127.0.0.1", 1, 2);
        var settings = new ClusterSettings(
            _member.Id, address, null!, CreateKeys(Authority.Create(16)), new(events, _time));
        var cluster = new WriterCluster(settings, null!, new Decisions(_time), null!, null!, () => [], events, _time);

        Assert.Null(cluster.Trouble);
        _time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(("fleet.writer_isolated", "2"), (cluster.Trouble?.Code, cluster.Trouble?["port"]));
    }

    private WriterKeys CreateKeys(Authority authority)
    {
        _member.Change(stored => (stored.Key, stored.Certificate) =
            (authority.Key, authority.Issue(_member.PublicKey, new Caller { IsWriter = true }, _time.GetUtcNow())));
        return new WriterKeys(_member, null!, _log, _time);
    }
}

using static Weir.Node.Tests.Watch.HostChecks.Workloads.ClusterObjects;

namespace Weir.Node.Tests.Watch.HostChecks.Workloads;

/// <summary>A pod whose readiness comes and goes.</summary>
public sealed class FlappingTests
{
    private static readonly string OfSet = Owner("StatefulSet", "db");

    private readonly ClusterRig _rig = new();

    [Theory]
    [InlineData(0, 50, 10, "WorkloadDown critical")]
    [InlineData(0, 70, 59, "WorkloadDown critical")]
    [InlineData(1, 50, 10, "WorkloadStuck warning")]
    public void A_pod_that_is_unready_most_of_the_time_is_one_finding_until_it_stays_ready(
        int others, int unready, int ready, string sent)
    {
        Flap(others, unready, ready);
        Assert.Equal(sent, _rig.ListSent("db"));

        _rig.ReplaceWatcher();
        _rig.Run(59 - ready);
        Assert.Equal(sent, _rig.ListSent("db"));
        Assert.Equal(_rig.Now + 1000, _rig.Review.NextAlertAt?.ToUnixTimeMilliseconds());

        _rig.Run(1);
        Assert.Equal($"{sent}, resolved", _rig.ListSent("db"));
    }

    [Theory]
    [InlineData(10, 50)]
    [InlineData(30, 30)]
    [InlineData(110, 60)]
    public void A_pod_that_is_mostly_ready_or_recovers_for_a_minute_is_not_detected(int unready, int ready)
    {
        Flap(others: 0, unready, ready);

        Assert.Empty(_rig.Sent);
    }

    [Fact]
    public void A_failed_probe_just_after_a_slow_start_has_its_own_2_minutes()
    {
        _rig.PutSet(wanted: 1, ready: 0);
        _rig.PutPod("db-0", OfSet, Unready, age: 0);
        _rig.Run(600);

        Stay(Running, seconds: 10);
        Stay(Unready, seconds: 119);

        Assert.Empty(_rig.Sent);
    }

    [Fact]
    public void A_long_outage_ends_soon_if_the_pod_is_mostly_ready_again()
    {
        _rig.PutSet(wanted: 1, ready: 0);
        Stay(Unready, seconds: 3600);

        for (var i = 0; i < 4; i++)
        {
            Stay(Running, seconds: 50);
            Stay(Unready, seconds: 2);
        }

        Assert.Equal("WorkloadDown critical, resolved", _rig.ListSent("db"));
    }

    private void Flap(int others, int unready, int ready)
    {
        _rig.PutSet(wanted: others + 1, others);
        Stay(Running, seconds: 600);
        for (var i = 0; i < 20; i++)
        {
            Stay(Unready, unready);
            Stay(Running, ready);
        }
    }

    private void Stay(string state, int seconds)
    {
        _rig.PutPod("db-0", OfSet, state);
        _rig.Run(seconds);
    }
}

using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Cluster.Offers;

public sealed class DetourTests
{
    private readonly PathFleet _fleet = new(seed: 1, writers: 2);

    private SimulatedEgress Own => _fleet.Paths["writer0"];

    private SimulatedEgress Spare => _fleet.Paths["writer1"];

    private string? Code => _fleet.Fleet.Writers[0].Intake.Detours.Fault?.Code;

    [Fact]
    [Provokes("fleet.rerouted")]
    public void Only_the_failing_tenant_moves_and_it_returns_later_after_a_relapse() => _fleet.Play(async () =>
    {
        Own.Tenant = "acme";
        foreach (var probation in (int[])[60, 120])
        {
            await FailAsync(EgressFault.WrongPassword, 45);
            Assert.Equal(["acme"], Spare.Delivered.Select(entry => entry.Tenant).Distinct());

            await FailAsync(EgressFault.None, probation - 1);
            Assert.Equal("fleet.rerouted", Code);
            await _fleet.RunAsync(25);
            Assert.Null(Code);

            Spare.Delivered.Clear();
            await _fleet.RunAsync(20);
            Assert.Empty(Spare.Delivered);
        }
    });

    [Theory]
    [InlineData(EgressFault.None)]
    [InlineData(EgressFault.RateLimited)]
    internal void A_healthy_or_throttled_writer_tests_nothing(EgressFault fault) => _fleet.Play(async () =>
    {
        await FailAsync(fault, 90);
        Own.Fault = EgressFault.None;

        Assert.Equal(0, Own.EmptyPushes + Spare.EmptyPushes + _fleet.Moves);
    });

    [Fact]
    public void The_failing_writer_relays_for_a_host_that_cannot_reach_the_other() => _fleet.Play(async () =>
    {
        _fleet.Fleet.Network.Cut("host0", "writer1", TimeSpan.FromHours(3));

        await FailAsync(EgressFault.DropsRequests, 120);

        Assert.InRange(_fleet.Delay.TotalSeconds, 15, 70);
    });

    [Fact]
    public void Lanes_return_early_when_only_their_owner_can_deliver() => _fleet.Play(async () =>
    {
        await FailAsync(EgressFault.Refuses, 45);
        Spare.Fault = EgressFault.Refuses;
        await FailAsync(EgressFault.None, 15);

        Assert.Equal(1, _fleet.Moves);
        Assert.Null(Code);
    });

    [Fact]
    public void A_pause_holds_a_rerouted_lane() => _fleet.Play(async () =>
    {
        var lane = LanePauses.IdOf(_fleet.Fleet.Destination, "loki", "acme");
        await FailAsync(EgressFault.Refuses, 45);

        foreach (var writer in _fleet.Fleet.Writers) writer.Intake.Context.Pauses.TrySet(lane, isPaused: true);
        Spare.Delivered.Clear();
        await _fleet.RunAsync(30);

        Assert.Equal(["other"], Spare.Delivered.Select(entry => entry.Tenant).Distinct());
        foreach (var writer in _fleet.Fleet.Writers) writer.Intake.Context.Pauses.TrySet(lane, isPaused: false);
    });

    [Theory]
    [InlineData(EgressFault.DropsLargePackets, 1)]
    [InlineData(EgressFault.DropsEntries, 0)]
    internal void The_check_fails_until_real_pushes_can_pass(EgressFault fault, int moves) => _fleet.Play(async () =>
    {
        var intake = _fleet.Fleet.Writers[0].Intake;
        Task<PathResult> CheckAsync() =>
            EndpointTest.CheckAsync(intake.Endpoints[0].Endpoint, "acme", intake.Context, default);

        await FailAsync(fault, 300);
        Assert.Equal(PathState.Failing, (await CheckAsync()).State);
        Assert.Equal(moves, _fleet.Moves);

        await FailAsync(EgressFault.None, 11);
        Assert.Equal(PathState.Working, (await CheckAsync()).State);
    });

    private Task FailAsync(EgressFault fault, int seconds)
    {
        Own.Fault = fault;
        return _fleet.RunAsync(seconds);
    }
}

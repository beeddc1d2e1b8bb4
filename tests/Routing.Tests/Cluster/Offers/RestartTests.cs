using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>Offers while hosts crash and writers stop.</summary>
public sealed class RestartTests
{
    // Lease, push timeout and margin.
    private const int LeaseSeconds = 5 + 10 + 2;

    private readonly OfferFleet _fleet = new(seed: 1, hosts: 2, writers: 1) { GatherMs = 100 };
    private readonly List<string> _stored = [];
    private int _status = 204;
    private int _pushes;

    public RestartTests() => _fleet.Connect = _ =>
    [
        new EndpointSettings
        {
            Name = "a", Host = "loki:3100",
            Client = new ScriptedPushClient(async (push, cancel) =>
            {
                _pushes++;
                await Task.Delay(TimeSpan.FromMilliseconds(50), _fleet.Time, cancel);
                if (_status == 204) _stored.AddRange(push.Entries.Select(entry => entry.Line));
                return ScriptedPushClient.Status(_status);
            }),
        },
    ];

    private SimulatedHost Host => _fleet.Hosts[0];

    [Theory]
    [InlineData(8)]
    [InlineData(2)]
    public void A_host_that_keeps_crashing_waits_for_the_lease_once(int lifeSeconds) => _fleet.Play(async () =>
    {
        await CrashWithAnOfferAsync();
        _status = 204;

        var seconds = 0;
        while (_stored.Count == 0)
        {
            await _fleet.WaitAsync(1);
            if (++seconds % lifeSeconds == 0) Crash();
        }

        Assert.InRange(seconds, LeaseSeconds, LeaseSeconds + 2);
        await _fleet.DeliveredAsync();
        Assert.Equal(["host0:0"], _stored);
    });

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, LeaseSeconds)]
    public void After_a_new_lease_only_another_writer_waits(bool isAnother, int seconds) => _fleet.Play(async () =>
    {
        await CrashWithAnOfferAsync();
        await _fleet.WaitAsync(LeaseSeconds - 1);
        var before = _pushes;
        await _fleet.UntilAsync(() => _pushes > before);
        await _fleet.WaitAsync(0.2);

        if (isAnother)
        {
            _fleet.Writers[0].Kill();
            _fleet.Network.Reset(_fleet.Writers[0].Id);
            _fleet.Writers[0].Start();
        }

        Crash();
        _status = 204;
        var waited = await _fleet.UntilAsync(() => _stored.Count > 0);

        Assert.InRange(waited.TotalSeconds, seconds, seconds + 3);
        await _fleet.DeliveredAsync();
        Assert.Equal(["host0:0"], _stored);
    });

    [Fact]
    public void A_writer_that_stops_pushes_its_own_last_lines_and_no_others()
    {
        var writer = _fleet.Writers[0];
        writer.OwnHost = Host.Id;

        _fleet.Play(async () =>
        {
            Host.Write(1);
            await _fleet.DeliveredAsync();

            _fleet.Run(writer.Process, async () => await writer.Intake.StopAsync());
            await _fleet.WaitAsync(0.1);
            foreach (var host in _fleet.Hosts) host.Write(1);
            await _fleet.WaitAsync(10);
        });

        Assert.Equal(["host0:0", "host0:1"], _stored);
    }

    private async Task CrashWithAnOfferAsync()
    {
        _status = 503;
        Host.Write(1);
        await _fleet.UntilAsync(() => _pushes > 0);
        await _fleet.WaitAsync(0.2);
        Crash();
    }

    private void Crash()
    {
        Host.Process.Kill();
        _fleet.Network.Reset(Host.Id);
        Host.Start();
    }
}

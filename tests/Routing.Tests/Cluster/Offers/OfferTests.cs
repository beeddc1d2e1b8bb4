using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using LaneState = Weir.Routing.Delivery.Lanes.LaneState;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>What hosts and writers do in single situations, with exact times.</summary>
public sealed class OfferTests
{
    private readonly List<string> _stored = [];
    private readonly List<(string Writer, ReceivedPush Push)> _pushes = [];
    private Func<ReceivedPush, PushAnswer> _answer = _ => ScriptedPushClient.Accepted;
    private double _pushSeconds = 0.05;

    [Fact]
    public void The_lines_of_many_hosts_share_pushes()
    {
        var fleet = Fleet(hosts: 20, writers: 1);
        fleet.HasFreshLines = true;

        fleet.Play(async () =>
        {
            await fleet.BeginStreamsAsync();
            foreach (var host in fleet.Hosts) host.Write(3);
            await fleet.DeliveredAsync();
        });

        Assert.Equal(20 + 60, _stored.Distinct().Count());
        Assert.Equal(20 + OfferFleet.Slots, _pushes.Count);
    }

    [Fact]
    public void A_tenant_id_that_cannot_be_sent_becomes_a_dead_letter_on_its_host()
    {
        var fleet = Fleet(hosts: 1, writers: 1);

        fleet.Play(async () =>
        {
            fleet.Hosts[0].Write(1, "büro");
            fleet.Hosts[0].Write(1, "shop");
            await fleet.DeliveredAsync();
        });

        Assert.Equal(["host0:1"], _stored);
        Assert.Equal("tenant_refused", Assert.Single(fleet.Hosts[0].Spool.DeadLetters).Letter.Reason);
    }

    [Fact]
    public void An_outcome_that_gets_lost_is_given_again_and_nothing_is_pushed_again()
    {
        var fleet = Fleet(hosts: 1, writers: 1);
        var lost = 0;
        fleet.Network.Loses = said => said.Outcome is not null && lost++ == 0;

        fleet.Play(async () =>
        {
            fleet.Hosts[0].Write(2);
            Assert.True(await fleet.DeliveredAsync() <= TimeSpan.FromSeconds(1));
        });

        Assert.Equal(2, lost);
        Assert.Equal(["host0:0", "host0:1"], _stored);
    }

    [Theory]
    [InlineData(1, 2, 1)]
    [InlineData(20, 10, 0)]
    public void A_busy_lane_keeps_its_call_and_a_quiet_one_does_not(int secondsApart, int begun, int open)
    {
        var fleet = Fleet(hosts: 1, writers: 1);

        fleet.Play(async () =>
        {
            for (var i = 0; i < 10; i++)
            {
                fleet.Hosts[0].Write(1);
                await fleet.WaitAsync(secondsApart);
            }

            await fleet.DeliveredAsync();
            Assert.Equal((begun, open), fleet.Network.CallCount);

            await fleet.WaitAsync(60);
            fleet.Hosts[0].Write(1);
            await fleet.DeliveredAsync();
            Assert.Equal((begun + 1, 0), fleet.Network.CallCount);
        });

        Assert.Equal(Enumerable.Range(0, 11).Select(i => $"host0:{i}"), _stored);
        Assert.Equal(0, fleet.Writers[0].Count("silent"));
    }

    [Theory]
    [InlineData(10, false, 10)]
    [InlineData(30, false, 10)]
    [InlineData(30, true, 30)]
    public void After_a_writer_has_died_with_an_offer_its_host_waits_for_lease_and_push(
        int timeout, bool canBeAsked, int push)
    {
        var fleet = Fleet(hosts: 1, writers: 2);
        var connect = fleet.Connect;
        fleet.Connect = writer =>
        [
            connect(writer)[0] with
            {
                Timeout = TimeSpan.FromSeconds(timeout),
                Lookup = canBeAsked ? new EndpointLookup(new ScriptedLogQuery(() => []), true, false, fleet.Time)
                    : null,
            },
        ];
        _pushSeconds = 1;

        fleet.Play(async () =>
        {
            fleet.Hosts[0].Write(1);
            await fleet.UntilAsync(() => _pushes.Count == 1);
            var dead = fleet.Writers.Single(writer => writer.Id == _pushes[0].Writer);
            dead.Kill();
            fleet.Network.Reset(dead.Id);
            fleet.Agree();

            var waited = await fleet.UntilAsync(() => _pushes.Count == 2);

            Assert.InRange(waited.TotalSeconds, 5 + push + 2 - 0.5, 5 + push + 2 + (canBeAsked ? 3 : 0.5));
            await fleet.DeliveredAsync();
        });
    }

    [Fact]
    public void A_writer_that_stops_finishes_its_push_and_holds_no_lane()
    {
        var fleet = Fleet(hosts: 4, writers: 2);
        _pushSeconds = 0.5;

        fleet.Play(async () =>
        {
            for (var second = 0; second < 10; second++)
            {
                foreach (var host in fleet.Hosts) host.Write(1);
                await fleet.WaitAsync(0.6);
                if (second == 3) fleet.Writers[0].Stop(); // the other one goes on believing in it
                await fleet.WaitAsync(0.4);
                Assert.All(fleet.Hosts, host => Assert.True(host.LaneOf("").OldestAge <= TimeSpan.FromSeconds(3)));
            }

            await fleet.DeliveredAsync();
        });

        Assert.Equal(40, _stored.Count);
        Assert.Equal(40, _stored.Distinct().Count());
    }

    [Fact]
    public void A_push_is_built_again_without_the_offer_of_a_host_that_has_gone_silent()
    {
        var fleet = Fleet(hosts: 6, writers: 1);
        _answer = _ => ScriptedPushClient.Status(429) with { RetryAfter = TimeSpan.FromSeconds(8) };

        fleet.Play(async () =>
        {
            foreach (var host in fleet.Hosts) host.Write(1);
            await fleet.WaitAsync(2);
            fleet.Hosts[0].Process.Stop();
            _answer = _ => ScriptedPushClient.Accepted;
            await fleet.WaitAsync(60);
            Assert.Equal(["host1:0", "host2:0", "host3:0", "host4:0", "host5:0"], _stored.Order());

            fleet.Hosts[0].Process.Continue();
            await fleet.DeliveredAsync();
        });

        Assert.Equal(6, _stored.Count);
    }

    [Theory]
    [InlineData(1 << 20)]
    [InlineData(1500)] // less than the refused tenants' offers need
    [Trait("Kind", "Slow")]
    public void Tenants_that_are_refused_for_ten_minutes_delay_no_other_and_fill_no_writer(int budget)
    {
        var fleet = Fleet(hosts: 4, writers: 1);
        fleet.BudgetBytes = budget;
        _answer = push => ScriptedPushClient.Status(push.Tenant.StartsWith("bad") ? 401 : 204);
        var (longest, held) = (TimeSpan.Zero, 0L);

        fleet.Play(async () =>
        {
            for (var round = 0; round < 120; round++)
            {
                foreach (var host in fleet.Hosts) host.Write(1, $"bad{round % 8}");
                await fleet.WaitAsync(4);
                var before = _stored.Count;
                fleet.Hosts[0].Write(1, "good");
                var took = await fleet.UntilAsync(() => _stored.Count > before);
                longest = took > longest ? took : longest;
                held = Math.Max(held, fleet.Writers[0].Intake.Context.Budget.BytesHeld);
                await fleet.WaitAsync(1);
            }

            var lane = fleet.Hosts[1].LaneOf("bad0");
            Assert.Equal(LaneState.Misconfigured, lane.State);
            Assert.Equal(("endpoint.unauthorized", "401"), (lane.Fault!.Code, lane.Fault["status"]));
            _answer = _ => ScriptedPushClient.Accepted;
            await fleet.DeliveredAsync();
        });

        Assert.InRange(longest.TotalSeconds, 0, 0.5);
        Assert.InRange(held, 1, Math.Min(budget, 8 * 4 * 200)); // the first offer of each lane, and no more
        Assert.Equal(120 * 5, _stored.Distinct().Count());
    }

    [Fact]
    public void A_dead_letter_is_kept_by_its_own_host_and_names_neither_other_hosts_nor_the_endpoint()
    {
        var fleet = Fleet(hosts: 6, writers: 1);
        fleet.HasFreshLines = true;

        fleet.Play(async () =>
        {
            await fleet.BeginStreamsAsync();
            _answer = push => ScriptedPushClient.Status(400, string.Join('\n', push.Entries.Select(entry =>
                $"entry for stream '{entry.Stream}' has timestamp too new: 2030-01-01T00:00:00Z, says "
                + "loki.internal:3100")));
            foreach (var host in fleet.Hosts) host.Write(1);
            await fleet.DeliveredAsync();
        });

        Assert.Contains(_pushes, one => one.Push.Entries.Count > 1);
        Assert.All(fleet.Hosts, host =>
        {
            var letter = Assert.Single(host.Spool.DeadLetters).Letter;
            Assert.Equal($"{host.Id}:1", Assert.Single(ScriptedPushClient.Decode(letter.Body.Span, "")).Line);
            Assert.DoesNotContain("loki.internal", letter.Detail);
            Assert.All(fleet.Hosts.Except([host]), other => Assert.DoesNotContain(other.Id, letter.Detail));
            Assert.Equal((1, 1), (host.Ledger.Delivered.Lines, host.Ledger.DeadLetters.Lines));
        });
    }

    [Fact]
    public void A_host_is_not_told_the_address_that_a_writer_cannot_reach()
    {
        var fleet = Fleet(hosts: 1, writers: 1);
        fleet.Network.Transcript = [];
        _answer = _ => new PushAnswer(PushOutcome.NotSent, 0, default, "Connection refused (loki.internal:3100)");

        fleet.Play(async () =>
        {
            fleet.Hosts[0].Write(1);
            await fleet.WaitAsync(20);

            Assert.Equal(LaneState.Retrying, fleet.Hosts[0].LaneOf("").State);
            Assert.Contains("loki.internal", Assert.Single(fleet.Writers[0].Intake.Lanes).LastError);
        });

        Assert.DoesNotContain(fleet.Network.Transcript, one => one.Said.ToString().Contains("loki.internal"));
    }

    [Fact]
    public void A_host_that_reaches_only_a_load_balancer_is_passed_on_to_the_owner()
    {
        var fleet = Fleet(hosts: 1, writers: 3);
        fleet.Addresses = [OfferFleet.Balancer];
        fleet.Network.Transcript = [];
        foreach (var writer in fleet.Writers) fleet.Network.Cut("host0", writer.Id, TimeSpan.FromDays(1));

        fleet.Play(async () =>
        {
            for (var line = 0; line < 20; line++)
            {
                fleet.Hosts[0].Write(1);
                await fleet.DeliveredAsync();
            }
        });

        Assert.Equal(20, _stored.Count);
        Assert.Single(_pushes.DistinctBy(one => one.Writer));
        Assert.Contains(fleet.Network.Transcript, one => one is { Host: "host0", Said.IsRelayed: true });
    }

    [Fact]
    [Provokes("lane.no_destination")]
    public void Lines_from_before_the_first_contact_go_to_each_endpoint_and_one_that_is_down_holds_up_no_other()
    {
        var fleet = Fleet(hosts: 1, writers: 1);
        var (down, connect) = (new ScriptedPushClient((_, _) => new(ScriptedPushClient.Status(503))), fleet.Connect);
        fleet.Connect = writer => [.. connect(writer), DeliveryFixture.Endpoint(down, "down")];
        var host = fleet.Hosts[0];

        fleet.Play(async () =>
        {
            host.Write(2);
            await fleet.WaitAsync(10);
            Assert.Equal("lane.no_destination", Assert.Single(host.Delivery.Lanes).Fault?.Code);
            host.Learn(fleet.Directory);
            host.Write(1);
            await fleet.WaitAsync(5);
        }, isKnown: false);

        Assert.Equal(["host0:0", "host0:1", "host0:2"], _stored);
        Assert.Equal((3, 3, 3), (host.Ledger.Copies.Lines, host.Ledger.Delivered.Lines, host.Ledger.Waiting.Lines));
    }

    [Fact]
    public void A_paused_lane_waits_on_its_hosts_and_goes_on_when_it_is_resumed()
    {
        var fleet = Fleet(hosts: 2, writers: 1);
        var lane = LanePauses.IdOf(fleet.Destination, "a", "acme");

        fleet.Play(async () =>
        {
            var intake = fleet.Writers[0].Intake;
            intake.Context.Pauses.TrySet(lane, isPaused: true);
            fleet.Hosts[0].Write(1, "acme");
            fleet.Hosts[1].Write(1, "other");
            await fleet.WaitAsync(60);
            Assert.Equal(["host1:0"], _stored);
            Assert.Equal(LaneState.Paused, fleet.Hosts[0].LaneOf("acme").State);
            Assert.Equal(0, intake.Context.Budget.BytesHeld);

            intake.Context.Pauses.TrySet(lane, isPaused: false);
            await fleet.DeliveredAsync();
        });

        Assert.Equal(2, _stored.Count);
    }

    [Fact]
    public void An_operator_s_limit_holds_a_tenant_until_it_is_taken_back()
    {
        var fleet = Fleet(hosts: 1, writers: 1);

        fleet.Play(async () =>
        {
            fleet.Writers[0].Gates.Decide("acme", new TenantLimits(RateBytes: 1, BurstBytes: 7, 0));
            Assert.InRange((await DeliverTwoAsync()).TotalSeconds, 6, 9); // a line has 7 bytes
            fleet.Writers[0].Gates.Decide("acme", null);
            Assert.InRange((await DeliverTwoAsync()).TotalSeconds, 0, 3);
        });

        async Task<TimeSpan> DeliverTwoAsync()
        {
            fleet.Hosts[0].Write(1, "acme");
            await fleet.DeliveredAsync();
            fleet.Hosts[0].Write(1, "acme");
            return await fleet.DeliveredAsync();
        }
    }

    [Theory]
    [InlineData("tenant", "lane.tenant_forbidden")]
    [InlineData("revoked", "link.revoked")]
    [InlineData("unknown_endpoint", "link.rejected")]
    [Provokes("lane.tenant_forbidden", "link.revoked", "link.rejected")]
    public void A_host_that_is_refused_keeps_its_lines_and_both_sides_say_why(string reason, string code)
    {
        var fleet = Fleet(hosts: 2, writers: 1);
        var (refused, writer) = (fleet.Hosts[0], fleet.Writers[0]);
        if (reason == "tenant") refused.Caller.Tenants.Add("other");
        if (reason == "revoked") fleet.Revoked.Add(refused.Id);

        fleet.Play(async () =>
        {
            await fleet.WaitAsync(1);
            if (reason == "unknown_endpoint")
                refused.Learn([new DirectoryEntry { Destination = fleet.Destination, Name = "@gone" }]);
            await fleet.WaitAsync(1);
            foreach (var host in fleet.Hosts) host.Write(1, "acme");
            await fleet.WaitAsync(60);
        });

        Assert.Equal(["host1:0"], _stored);
        Assert.Equal(1, refused.Ledger.Waiting.Lines);
        Assert.Equal(LaneState.Misconfigured, refused.LaneOf("acme").State);
        Assert.Equal(code, refused.LaneOf("acme").Fault?.Code);
        Assert.Single(writer.Log.Lines, line => line.Contains($"reason={reason}") && line.Contains("host=host0"));
        Assert.True(writer.Count(reason) > 1);
    }

    private OfferFleet Fleet(int hosts, int writers)
    {
        var fleet = new OfferFleet(seed: 1, hosts, writers) { GatherMs = 100 };
        fleet.Connect = writer =>
        [
            new EndpointSettings
            {
                Name = "a", Host = "loki.internal:3100", BackoffMax = TimeSpan.FromSeconds(30),
                Client = new ScriptedPushClient(async (push, cancel) =>
                {
                    _pushes.Add((writer, push));
                    var answer = _answer(push);
                    await Task.Delay(TimeSpan.FromSeconds(_pushSeconds), fleet.Time, cancel);
                    if (answer.Status == 204) _stored.AddRange(push.Entries.Select(entry => entry.Line));
                    return answer;
                }),
            },
        ];
        return fleet;
    }
}

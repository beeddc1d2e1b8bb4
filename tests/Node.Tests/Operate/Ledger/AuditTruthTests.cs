using Weir.Node.Deliver.Spool;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Ledger;

/// <summary>Holds the audit's exit code against the endpoint's own record, in seeded histories.</summary>
[Trait("Kind", "Slow")]
public sealed class AuditTruthTests
{
    private enum Event { Loss, Duplicate, OtherSender, Restore, Stop, Retire }

    [Fact]
    public async Task A_pass_and_a_failure_are_both_true()
    {
        var codes = new HashSet<int>();
        var falsePassesOfFormerRule = 0;
        for (var seed = 0; seed < Fuzz.Seeds(200, 5000); seed++)
        {
            var random = new Random(seed);
            var world = CreateWorld(random);
            world.HasRelay = random.Next(10) == 0;
            world.Run(random.Next(5, 15));
            for (var events = random.Next(4); events > 0; events--)
            {
                Apply((Event)random.Next(6), world, random);
                world.Run(random.Next(1, 8));
            }

            if (random.Next(3) == 0) world.Hosts.ForEach(host => host.LinesPerTick = 0);
            var (answer, result) = await world.AuditAsync(readsAll: true);
            var read = world.Read.ToList();
            world.Run(seconds: 1);

            var code = answer.GetExitCode();
            codes.Add(code);
            var byTime = world.Stored.ToLookup(line => line.Timestamp);
            var byText = world.Stored.ToLookup(line => line.Line);
            var isDamaged = read.Exists(line => byText[line.Line].Count() != 1);
            var isStopped = world.Hosts.Exists(host => host.Status == HostStatus.Stopped && host.Lines.Count > 0);
            var counted = read.Intersect(world.Hosts.Where(host => host.Status == HostStatus.Alive)
                .SelectMany(host => host.Lines)).ToList();
            var isIntact = counted.TrueForAll(line => !IsCompared(line, result) || byTime[line.Timestamp].Count() == 1);
            var isNamed = answer.Lines + answer.OpenLines + answer.SharedLines >= counted.Count;
            Assert.True(code != 0 || (isIntact && isNamed && !isStopped), $"Seed {seed} passes wrongly");
            Assert.True(code != 1 || isDamaged, $"Seed {seed} fails wrongly");
            var isLost = counted.Exists(line => !byTime.Contains(line.Timestamp));
            if (isLost && PassesFormerRule(world, result)) falsePassesOfFormerRule++;
        }

        Assert.Equal([0, 1, 2], codes.Order());
        Assert.NotEqual(0, falsePassesOfFormerRule);
    }

    [Fact]
    public async Task A_healthy_history_passes_and_leaves_out_ten_seconds_at_most()
    {
        for (var seed = 0; seed < Fuzz.Seeds(150, 3000); seed++)
        {
            var random = new Random(seed);
            var world = CreateWorld(random);
            world.Run(random.Next(1, 10));
            if (random.Next(3) == 0) world.Hosts[0].Edges = new EdgeTable(); // a restart
            world.Run(random.Next(13, 25));
            if (random.Next(4) == 0) world.Hosts[^1].LinesPerTick = 0;

            var (answer, _) = await world.AuditAsync(readsAll: random.Next(2) == 0);

            var openMax = world.Hosts is [{ IsOrdered: true }] ? 0 : 24 * world.Hosts.Count;
            Assert.True(answer.GetExitCode() == 0 && answer.OpenLines <= openMax,
                $"Seed {seed}: {answer} {string.Join(' ', answer.Problems)} {string.Join(' ', answer.Findings)}");
        }
    }

    [Theory]
    [InlineData(1, 1, false)]
    [InlineData(3, 1, false)]
    [InlineData(1, 1, true)]
    [InlineData(1, 90, false)]
    public async Task One_lost_line_of_a_busy_stream_is_found_without_reading_a_large_hour(
        int hosts, int linesPerTick, bool isRestarted)
    {
        var world = new AuditWorld(new Random(1), secondOfHour: 100);
        for (var i = 0; i < hosts; i++) world.Hosts.Add(new() { LinesPerTick = linesPerTick, Delay = i * 400_000_000 });
        world.Run(seconds: 32);
        if (isRestarted) world.Hosts[0].Edges = new EdgeTable();
        world.Run(seconds: 1);
        world.Stored.RemoveAt(3);

        var (answer, _) = await world.AuditAsync(readsAll: false);

        Assert.Equal(1, Assert.Single(answer.Findings).Lacking);
        Assert.InRange(world.Pages, 1, 4);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_surplus_in_a_busy_stream_is_undecided(bool isRestored)
    {
        var random = new Random(1);
        var world = new AuditWorld(random, secondOfHour: 100) { Hosts = { new() } };
        world.Run(seconds: 10);
        Apply(isRestored ? Event.Restore : Event.OtherSender, world, random);
        world.Run(seconds: 3);

        var (answer, result) = await world.AuditAsync(readsAll: true);

        Assert.Equal((2, HourOutcome.Surplus), (answer.GetExitCode(), result.Hours[0].Verdict?.Outcome));
    }

    private static AuditWorld CreateWorld(Random random)
    {
        var world = new AuditWorld(random, random.Next(3) == 0 ? random.Next(3560, 3600) : random.Next(10, 3000));
        if (random.Next(8) == 0)
        {
            world.Hosts.Add(new() { IsOlderRelease = true });
            return world;
        }

        for (var hosts = random.Next(1, 4); hosts > 0; hosts--)
        {
            world.Hosts.Add(new()
            {
                Delay = random.Next(1_000_000_000), IsOrdered = random.Next(4) > 0, HasServiceName = hosts == 2,
            });
        }

        return world;
    }

    private static void Apply(Event what, AuditWorld world, Random random)
    {
        var host = world.Hosts[random.Next(world.Hosts.Count)];
        var lines = random.GetItems([.. world.Stored.Intersect(world.Read).DefaultIfEmpty(world.Read[0])], 3)
            .Distinct().ToList();
        switch (what)
        {
            case Event.Loss:
                world.Stored.RemoveAll(lines.Contains);
                break;
            case Event.Duplicate:
                world.Stored.AddRange(lines);
                break;
            case Event.OtherSender:
                world.Stored.AddRange(lines.Select(line => world.CreateLine(line.Timestamp + 1000, host)));
                break;
            case Event.Restore:
                host.Lines.RemoveAll(line => line.Timestamp > world.Now - 3 * UnixNanoseconds.PerSecond);
                host.Edges = new EdgeTable();
                break;
            default:
                host.Status = what == Event.Stop ? HostStatus.Stopped : HostStatus.Retired;
                break;
        }
    }

    private static bool IsCompared(ReceivedEntry line, AuditResult result)
    {
        var hour = result.Hours.Single(audited => audited.Key.Hour == StreamCount.HourOf(line.Timestamp));
        if (hour.Verdict?.Outcome != HourOutcome.Equal) return false;
        return hour.Verdict.Value.Lines == hour.Sent.All.Lines || line.Timestamp <= hour.Sent.HeadEnd;
    }

    /// <summary>Release 0.9.0 passed an hour that had more lines than were counted, and none of them twice.</summary>
    private static bool PassesFormerRule(AuditWorld world, AuditResult result) =>
        world.Stored.Distinct().Count() == world.Stored.Count && result.Hours.All(hour =>
            world.Stored.Count(line => StreamCount.HourOf(line.Timestamp) == hour.Key.Hour) > hour.Sent.All.Lines);
}

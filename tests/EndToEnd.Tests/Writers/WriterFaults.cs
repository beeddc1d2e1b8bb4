using Weir.EndToEnd.Tests.RabbitMq;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Faults of writers, of hosts, of the network and of endpoints. Those of one kind follow each other, and the
/// kinds overlap.</summary>
internal sealed class WriterFaults(TrialFleet fleet, int seed)
{
    private static readonly TimeSpan Freeze = TimeSpan.FromSeconds(TrialFleet.IsLong ? 60 : 13);
    private static readonly TimeSpan Partition = TimeSpan.FromSeconds(TrialFleet.IsLong ? 14 : 7);
    private static readonly TimeSpan BadMood = TimeSpan.FromSeconds(TrialFleet.IsLong ? 5 : 4);

    /// <summary>A push that a freeze has held up arrives within its timeout after the thaw.</summary>
    private static readonly TimeSpan AfterThaw = TimeSpan.FromSeconds(4);

    private int _count;

    public int Count => _count;

    /// <summary>Lines that came again to the first endpoint right after a writer was thawed. No lease prevents
    /// those.</summary>
    public int ReplaysAfterFreezes { get; private set; }

    public Task StrikeAsync()
    {
        Func<Random, Task>[] cuts = [PartWritersAsync, PartHostsAsync, DropOneWayAsync];
        Func<Random, Task>[] moods =
            [.. new[] { SinkMood.Throttle, SinkMood.StoreThenFail, SinkMood.Hang }.Select(AnswerWith)];
        return Task.WhenAll(
            FollowAsync(0, [.. Repeat([KillWriterAsync], 7), .. Repeat([FreezeWriterAsync], 2)]),
            FollowAsync(1, [.. Repeat([KillHostAsync], 10), FreezeHostAsync]),
            FollowAsync(2, [.. Repeat(cuts, 4)]),
            FollowAsync(3, [.. Repeat(moods, 6)]));
    }

    /// <summary>The short trial has each fault once.</summary>
    private static IEnumerable<Func<Random, Task>> Repeat(Func<Random, Task>[] faults, int times) =>
        Enumerable.Repeat(faults, TrialFleet.IsLong ? times : 1).SelectMany(all => all);

    private static FleetNode Choose(List<FleetNode> nodes, Random random) => nodes[random.Next(nodes.Count)];

    private async Task FollowAsync(int kind, Func<Random, Task>[] faults)
    {
        var random = new Random(seed + kind);
        random.Shuffle(faults);
        // All kinds take about as long.
        var pauseMax = !TrialFleet.IsLong ? 2000 : kind switch { 1 => 20_000, 3 => 10_000, _ => 4000 };
        foreach (var fault in faults)
        {
            await Task.Delay(random.Next(pauseMax));
            await fault(random);
        }
    }

    private void Note(string fault) => fleet.Say($"fault {Interlocked.Increment(ref _count)}: {fault}");

    private Task KillWriterAsync(Random random) => KillAsync(Choose(fleet.Writers, random), random);

    private Task KillHostAsync(Random random) => KillAsync(Choose(fleet.Hosts, random), random);

    private async Task KillAsync(FleetNode node, Random random)
    {
        Note($"kill -9 of {node.Name}");
        await node.Process.KillAsync();
        await Task.Delay(random.Next(3000));
        await node.StartAsync();
    }

    private async Task FreezeWriterAsync(Random random)
    {
        var writer = Choose(fleet.Writers, random);
        await FreezeAsync(writer);
        var before = new FleetAudit(fleet.Sinks[0].Arrivals).Replays;
        await writer.Process.ThawAsync();
        await Task.Delay(AfterThaw);
        ReplaysAfterFreezes += new FleetAudit(fleet.Sinks[0].Arrivals).Replays - before;
    }

    /// <summary>The last one: nobody sends to it, who would give up.</summary>
    private async Task FreezeHostAsync(Random random)
    {
        await FreezeAsync(fleet.Hosts[^1]);
        await fleet.Hosts[^1].Process.ThawAsync();
    }

    private async Task FreezeAsync(FleetNode node)
    {
        Note($"SIGSTOP of {node.Name}");
        await node.Process.FreezeAsync();
        await Task.Delay(Freeze);
    }

    private Task PartWritersAsync(Random random)
    {
        var writer = Choose(fleet.Writers, random);
        return HoldAsync(
            $"{writer.Name} is cut from the other writers",
            TrialFleet.CutAsync([writer], [.. fleet.Writers.Where(one => one != writer)]));
    }

    /// <summary>It stays the owner of their lanes.</summary>
    private Task PartHostsAsync(Random random)
    {
        var writer = Choose(fleet.Writers, random);
        return HoldAsync($"{writer.Name} is cut from the hosts", TrialFleet.CutAsync([writer], fleet.Hosts));
    }

    private Task DropOneWayAsync(Random random)
    {
        var writer = Choose(fleet.Writers, random);
        FleetNode[] others = [.. fleet.Hosts, Choose([.. fleet.Writers.Where(one => one != writer)], random)];
        return random.Next(2) == 0
            ? HoldAsync($"{writer.Name} hears no host, nor {others[^1].Name}", TrialFleet.DropAsync(others, [writer]))
            : HoldAsync($"no host hears {writer.Name}, nor {others[^1].Name}", TrialFleet.DropAsync([writer], others));
    }

    private async Task HoldAsync(string fault, Task cutting)
    {
        await cutting;
        Note(fault);
        await Task.Delay(Partition);
        await fleet.HealAsync();
    }

    private Func<Random, Task> AnswerWith(SinkMood mood) => async _ =>
    {
        Note($"endpoints: {mood}");
        foreach (var sink in fleet.Sinks) sink.Mood = () => Random.Shared.Next(3) == 0 ? SinkMood.Accept : mood;
        await Task.Delay(BadMood);
        foreach (var sink in fleet.Sinks) sink.Mood = () => SinkMood.Accept;
    };
}

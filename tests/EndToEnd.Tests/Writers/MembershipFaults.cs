namespace Weir.EndToEnd.Tests.Writers;

/// <summary>One round of random faults among writers. Faults of the network overlap with those of processes.</summary>
/// <param name="round">From 1. Any three rounds in a row have a kill and a pause.</param>
internal sealed class MembershipFaults(TrialFleet fleet, int round, int seed)
{
    private static readonly string[] PortSets = ["12346, 12348", "12346, 12348", "12348", "12346"];

    private readonly List<string> _log = [];

    /// <summary>This writer's process is neither paused nor killed, so it accepts commands throughout.</summary>
    public FleetNode Spared { get; } = fleet.Writers[new Random(seed).Next(fleet.Writers.Count)];

    public string Description
    {
        get { lock (_log) return string.Join("; ", _log); }
    }

    /// <summary>Returns when the network is healed and all processes have been started or resumed.</summary>
    public Task StrikeAsync() =>
        Task.WhenAll(BreakLinksAsync(new Random(seed + 1)), BreakProcessesAsync(new Random(seed + 2)));

    private static async Task BlockAsync(FleetNode from, FleetNode to, string ports, bool isTwoWay)
    {
        await to.Machine.DropAsync($"ip saddr {from.Machine.Address} tcp dport {{ {ports} }}");
        if (isTwoWay) await BlockAsync(to, from, ports, isTwoWay: false);
    }

    private async Task BreakLinksAsync(Random random)
    {
        for (var left = random.Next(1, 4); left > 0; left--)
        {
            var writers = fleet.Writers.ToArray();
            random.Shuffle(writers);
            var first = writers[0];
            var second = writers[1];
            var ports = PortSets[random.Next(PortSets.Length)];
            var isTwoWay = random.Next(2) == 0;

            // Akka downs a member after about 15 s, so the durations lie on both sides of that.
            var seconds = random.Next(3, 25);
            switch (random.Next(4))
            {
                case 0:
                    await HoldAsync($"{first.Name} cut off", seconds, TrialFleet.CutAsync([first], writers[1..]));
                    break;
                case 1:
                    await HoldAsync($"{first.Name} is deaf", seconds, TrialFleet.DropAsync(writers[1..], [first]));
                    break;
                case 2:
                    var link = $"{first.Name} {(isTwoWay ? "and" : "to")} {second.Name}";
                    await HoldAsync($"{link} blocked on {ports}", seconds, BlockAsync(first, second, ports, isTwoWay));
                    break;
                default:
                    await FlapAsync(first, isTwoWay ? writers[1..] : [second], random);
                    break;
            }

            // Long enough for a join to begin, and too short for it to finish.
            if (left > 1) await Task.Delay(random.Next(4000));
        }
    }

    private async Task FlapAsync(FleetNode writer, FleetNode[] others, Random random)
    {
        var link = $"{writer.Name} and {string.Join('+', others.Select(other => other.Name))}";
        for (var flaps = random.Next(2, 5); flaps > 0; flaps--)
        {
            await Task.Delay(random.Next(2000));
            await HoldAsync($"{link} flap", random.Next(1, 7), TrialFleet.CutAsync([writer], others));
        }
    }

    private async Task HoldAsync(string fault, int seconds, Task blocking)
    {
        await blocking;
        Note(fault, seconds);
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        await Task.WhenAll(fleet.Writers.Select(writer => writer.Machine.HealAsync()));
    }

    private async Task BreakProcessesAsync(Random random)
    {
        var victims = fleet.Writers.FindAll(writer => writer != Spared);
        var count = random.Next(round % 3 == 0 ? 0 : 1, 3);
        for (var number = 0; number < count; number++)
        {
            await Task.Delay(random.Next(10_000));
            var writer = victims[random.Next(victims.Count)];
            var isKilled = number == 0 && round % 3 != 0 ? round % 3 == 1 : random.Next(2) == 0;
            var seconds = random.Next(1, isKilled ? 10 : 20);
            Note($"{writer.Name} {(isKilled ? "killed" : "paused")}", seconds);
            await (isKilled ? writer.Process.KillAsync() : writer.Process.FreezeAsync());
            await Task.Delay(TimeSpan.FromSeconds(seconds));
            await (isKilled ? writer.LaunchAsync() : writer.Process.ThawAsync());
        }
    }

    private void Note(string fault, int seconds)
    {
        var text = $"{fault} for {seconds} s";
        fleet.Say(text);
        lock (_log) _log.Add(text);
    }
}

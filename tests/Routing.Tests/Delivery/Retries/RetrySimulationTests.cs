using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Tests.Delivery.Storms;

namespace Weir.Routing.Tests.Delivery.Retries;

/// <summary>Every kind of rejection, crossed with outages, lost answers, kills, reloads and full spools. A seed that
/// fails replays exactly.</summary>
[Trait("Kind", "Simulation")]
public sealed class RetrySimulationTests
{
    private const int Steps = 300;

    private readonly List<string> _acceptable = [];
    private readonly HashSet<string> _reasons = [];
    private int _tooOld;
    private bool _wasFull;

    [Theory]
    [InlineData(0, true)]
    [InlineData(0, false)]
    [InlineData(2, true)]
    [InlineData(2, false)]
    public void Once_the_causes_have_passed_each_acceptable_line_is_stored_once(int writers, bool canRead)
    {
        for (var seed = 0; seed < Fuzz.Seeds(6, longRun: 100); seed++)
        {
            var rig = new RetryRig(writers, canRead, hosts: 3, seed);
            if (seed % 2 == 1) rig.Endpoint = rig.Endpoint with { RetriesMax = 2 };
            _acceptable.Clear();
            _tooOld = 0;

            var fault = Record.Exception(() =>
            {
                rig.Play(() => LiveAsync(rig));
                Check(rig, canRead);
            });

            Assert.True(fault is null, $"seed {seed}: {fault}");
        }

        Assert.Superset(
            new HashSet<string> { "stream_limit_reached", "ingestion_blocked", "retries_exhausted" }, _reasons);
        Assert.True(_wasFull);
    }

    private async Task LiveAsync(RetryRig rig)
    {
        var random = rig.Fleet.World.Random;
        rig.Host.Spool.BytesMax = 16 * 1024;
        foreach (var host in rig.Fleet.Hosts)
        {
            host.Spool.Committing = async transaction =>
            {
                _reasons.UnionWith(transaction.DeadLetters.Select(letter => letter.Reason));
                await rig.WaitAsync(random.Next(20) / 1000.0);
            };
        }

        for (var step = 0; step < Steps; step++)
        {
            if (step % 20 == 0) ChangeLoki(rig, random);
            var host = rig.Fleet.Hosts[random.Next(1 + random.Next(3))];
            for (var lines = 1 + random.Next(4); lines > 0; lines--) Write(rig, host, random);
            await rig.WaitAsync(random.Next(1500) / 1000.0);
            Disturb(rig, host, random);
            await rig.WaitAsync(random.Next(8));
            _wasFull |= host.Delivery.Lanes.Any(lane => lane.BlockedSources.Count > 0);
        }

        rig.Loki.Gateway = _ => null;
        rig.Loki.Rules.IsBlocked = _ => false;
        rig.Loki.Rules.StreamsMax = int.MaxValue;
        foreach (var writer in rig.Fleet.World.Writers.Where(writer => !writer.IsAlive)) writer.Start();
        rig.Fleet.World.Agree();
        await rig.WaitAsync(3600);
    }

    private void ChangeLoki(RetryRig rig, Random random)
    {
        var rules = rig.Loki.Rules;
        var blocked = random.Next(5);
        rules.IsBlocked = stream => blocked == 0 || (blocked == 1 && stream.Contains("\"web1\""));
        rules.StreamsMax = random.Next(3) == 0 ? rig.Streams + random.Next(4) : int.MaxValue;
        var outage = random.Next(6);
        rig.Loki.Gateway = push =>
        {
            if (outage == 0) return RetryRig.Refused;
            if (outage != 1 || random.Next(2) == 0) return rules.Take(push.Entries, 0, rig.Loki.Held.Add);
            if (random.Next(2) == 0) rules.Take(push.Entries, 0, rig.Loki.Held.Add);
            return ScriptedPushClient.Status(504);
        };
    }

    private void Write(RetryRig rig, StormHost host, Random random)
    {
        // All hosts share these streams.
        var app = $"web{random.Next(3)}";
        var kind = random.Next(12);
        var line = kind switch
        {
            0 => rig.Write(app, minutesAgo: 8 * 24 * 60, host: host),
            1 => rig.Write(app, minutesAgo: 70, host: host),
            2 => rig.Write(app, minutesAgo: -15, host: host),
            3 or 4 => rig.Write(app, bytes: 2500, host: host),
            5 => rig.Write($"job{_acceptable.Count}", host: host),
            _ => rig.Write(app, host: host),
        };
        if (kind == 0) _tooOld++;
        else _acceptable.Add(line);
    }

    private static void Disturb(RetryRig rig, StormHost host, Random random)
    {
        var world = rig.Fleet.World;
        var fault = random.Next(30);
        if (fault == 0) host.Start();
        else if (fault <= 2) host.Reload();
        else if (fault == 3 && world.Writers.Count > 0)
        {
            foreach (var dead in world.Writers.Where(writer => !writer.IsAlive)) dead.Start();
            var writer = world.Writers[random.Next(world.Writers.Count)];
            writer.Kill();
            world.Network.Reset(writer.Id);
            world.Agree();
        }
    }

    private void Check(RetryRig rig, bool canRead)
    {
        foreach (var host in rig.Fleet.Hosts)
        {
            Assert.True(host.IsDone, $"{host.Id} has a backlog");
            Assert.Empty(host.Delivery.DeadLetters.ListFaults());
            Assert.All(host.Delivery.Lanes, lane => Assert.Equal(0, lane.RefusedLately));
        }

        // Without read access, a push in doubt is repeated in its own stream, where queries show one copy.
        var held = canRead ? rig.Loki.Held : [.. rig.Loki.Held.Distinct()];
        Assert.DoesNotContain(held.CountBy(entry => entry.Line), line => line.Value > 1);

        var unconfirmed = rig.Letters.FindAll(LetterRules.MayBeStored);
        var kept = unconfirmed.SelectMany(ReadLines).ToHashSet();
        var stored = held.Select(entry => entry.Line).ToHashSet();
        Assert.Empty(_acceptable.Except(kept).Where(line =>
            !line.Chunk(RetryRig.LineBytesMax).All(piece => stored.Contains(new string(piece)))).Select(Shorten));
        if (canRead) Assert.Empty(_acceptable.Intersect(kept).Select(Shorten));

        var others = rig.Letters.Except(unconfirmed).ToList();
        Assert.Empty(others.Where(letter => ReadLines(letter).Intersect(_acceptable).Any()).Select(one => one.Detail));
        Assert.Equal(_tooOld, rig.Letters.SelectMany(ReadLines).Except(_acceptable).Count());
    }

    private static string Shorten(string line) => $"{line.Split(' ')[0]} of {line.Length} bytes";

    private static IEnumerable<string> ReadLines(DeadLetter letter) =>
        LetterLines.Read(letter, new LabelSets()).Select(line => Encoding.UTF8.GetString(line.Text));
}

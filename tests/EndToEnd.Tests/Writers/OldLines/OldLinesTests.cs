using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers.OldLines;

/// <summary>Everyday situations with old lines. The rows cover each pair of values.</summary>
[Needs(Need.Namespaces)]
public sealed class OldLinesTests(ITestOutputHelper output)
{
    public enum Situation { ThreeDays, TenDays, Outage, TimeZone, Backfill }

    public enum Halt { None, Restart, Kill }

    [Theory]
    [InlineData(Situation.ThreeDays, Halt.None, false, false, false)]
    [InlineData(Situation.ThreeDays, Halt.Restart, true, true, true)]
    [InlineData(Situation.ThreeDays, Halt.Kill, false, true, true)]
    [InlineData(Situation.TenDays, Halt.None, true, true, true)]
    [InlineData(Situation.TenDays, Halt.Restart, false, false, false)]
    [InlineData(Situation.TenDays, Halt.Kill, false, true, false)]
    [InlineData(Situation.Outage, Halt.None, true, false, true)]
    [InlineData(Situation.Outage, Halt.Restart, false, true, false)]
    [InlineData(Situation.Outage, Halt.Kill, false, false, false)]
    [InlineData(Situation.TimeZone, Halt.None, false, true, false)]
    [InlineData(Situation.TimeZone, Halt.Restart, true, false, true)]
    [InlineData(Situation.TimeZone, Halt.Kill, true, false, true)]
    [InlineData(Situation.Backfill, Halt.None, false, false, true)]
    [InlineData(Situation.Backfill, Halt.Restart, true, false, false)]
    [InlineData(Situation.Backfill, Halt.Kill, true, true, false)]
    [Trait("Kind", "Wording")]
    public Task The_ledger_agrees_with_Loki_and_the_remedy_works(
        Situation situation, Halt halt, bool hasWriter, bool canRead, bool isPromtail) =>
        TrialFleet.TryAsync(output, async fleet =>
        {
            using var loki = new DefaultLoki(fleet.Sinks[0]);
            fleet.Sinks[0].AnswersQueries = canRead;
            var trial = new OldLinesTrial(fleet, isPromtail);
            await trial.CreateAsync(hasWriter);

            await BeginAsync(situation, trial, loki);
            await InterruptAsync(halt, situation == Situation.Backfill ? trial.Host : trial.Pusher);
            if (situation == Situation.TimeZone) trial.Write(5, 5, count: 2);

            await AssertAgreementAsync(trial, loki, halt);
            for (var round = 0; (await trial.ListDeadLettersAsync()).Count > 0; round++)
            {
                Assert.InRange(round, 0, 4);
                await trial.FollowRemedyAsync();
                await trial.SettleAsync();
            }

            var stored = await SeeAsync(loki, trial.Acceptable);
            if (halt != Halt.Kill) Assert.Equal(stored.Count, await trial.SettleAsync());
            await loki.AdvanceAsync("new");
        }, $"{situation}");

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [Needs(Need.FormerRelease)]
    public Task An_upgrade_in_mid_push_loses_nothing(bool hasWriter, bool isOfWriter) =>
        TrialFleet.TryAsync(output, async fleet =>
        {
            using var loki = new DefaultLoki(fleet.Sinks[0]);
            var trial = new OldLinesTrial(fleet, isPromtail: false);
            await trial.CreateAsync(hasWriter);
            var node = isOfWriter ? trial.Pusher : trial.Host;
            var current = node.Program;
            node.Program = Environment.GetEnvironmentVariable("WEIR_OLD")!;
            await BeginAsync(Situation.ThreeDays, trial, loki);

            node.Program = current;
            await InterruptAsync(Halt.Restart, node);

            await SeeAsync(loki, trial.Written);
        }, "upgrade");

    private static async Task BeginAsync(Situation situation, OldLinesTrial trial, DefaultLoki loki)
    {
        await loki.StartAsync();
        var (from, to, shared) = situation switch
        {
            Situation.ThreeDays => (72, 0, 0),
            Situation.TenDays => (241, 1, 0),
            Situation.Outage => (10, 0, OldLinesTrial.Apps / 3),
            Situation.TimeZone => (5, 5, 2),
            _ => (74, 2, OldLinesTrial.Apps),
        };
        for (var app = 0; app < shared; app++) await loki.AdvanceAsync($"app{app}");
        trial.Write(from, to);

        loki.IsClosed = situation == Situation.Outage;
        await trial.StartAsync();
        if (loki.IsClosed) await trial.AwaitReadAsync();
        loki.IsClosed = false;
        await loki.Halfway.WaitAsync(Eventually.Patience);
    }

    private static async Task InterruptAsync(Halt halt, FleetNode node)
    {
        if (halt == Halt.None) return;
        await (halt == Halt.Kill ? node.Process.KillAsync() : node.StopAsync());
        await node.StartAsync();
    }

    private static async Task AssertAgreementAsync(OldLinesTrial trial, DefaultLoki loki, Halt halt)
    {
        await trial.SettleAsync();
        var letters = await trial.ListDeadLettersAsync();
        var kept = letters.SelectMany(lines => lines).ToList();

        var stored = await SeeAsync(loki, [.. trial.Written.Except(kept)]);

        Assert.Empty(kept.Except(letters["unconfirmed"]).Intersect(stored));
        var copies = stored.GroupBy(line => line).Where(same => same.Count() > 1).Select(same => same.Key);
        var inFlight = copies.Concat(letters["unconfirmed"]).DistinctBy(line => line.Split(' ')[1]);
        Assert.InRange(inFlight.Count(), 0, halt == Halt.Kill ? 32 : 0);
    }

    private static Task<List<string>> SeeAsync(DefaultLoki loki, List<string> lines) =>
        Eventually.SeeAsync($"{lines.Count} lines in Loki", loki.ListAsync, stored => !lines.Except(stored).Any());
}

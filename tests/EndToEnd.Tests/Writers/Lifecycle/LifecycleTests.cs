using System.Globalization;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers.Lifecycle;

/// <summary>Seeded sequences of operator actions on real processes. After each round, the operator repairs only what
/// <c>weir status</c> reports, and then every line must have arrived.</summary>
/// <remarks><c>WEIR_LONG=1</c> runs 30 seeds, and <c>WEIR_SEEDS=3,17</c> runs those.</remarks>
[Needs(Need.Namespaces)]
public sealed class LifecycleTests(ITestOutputHelper output)
{
    private const int ShortSeed = 1;
    private const int ActionsPerRound = 3;

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task Every_line_arrives_or_the_status_names_a_remedy_that_works()
    {
        int[]? seeds = Environment.GetEnvironmentVariable("WEIR_SEEDS") is { Length: > 0 } given
            ? [.. given.Split(',').Select(seed => int.Parse(seed, CultureInfo.InvariantCulture))]
            : TrialFleet.IsLong ? [.. Enumerable.Range(1, 30)] : null;
        var rounds = seeds is null ? 2 : 3;
        using var room = new SemaphoreSlim(4 * Environment.ProcessorCount); // a fleet mostly waits

        await Task.WhenAll((seeds ?? [ShortSeed]).Select(async seed =>
        {
            await room.WaitAsync();
            try
            {
                await TrialFleet.TryAsync(output, fleet => RunAsync(fleet, seed, rounds), $"seed {seed}");
            }
            finally
            {
                room.Release();
            }
        }));
    }

    private static async Task RunAsync(TrialFleet trial, int seed, int rounds)
    {
        var fleet = new OperatedFleet(trial);
        var (actions, remedies) = (new OperatorActions(fleet, new Random(seed)), new OperatorRemedies(fleet));
        await fleet.StartAsync();
        for (var round = 0; round < rounds; round++)
        {
            for (var step = 0; step < ActionsPerRound; step++)
            {
                await actions.RunOneAsync();
                await fleet.WriteLinesAsync();
            }

            await remedies.SettleAsync();
        }

        // A host that was off all the time must still be able to deliver.
        foreach (var host in fleet.Hosts.Where(host => !host.Node.IsRunning)) await host.Node.StartAsync();
        await fleet.WriteLinesAsync();
        await remedies.SettleAsync();
    }
}

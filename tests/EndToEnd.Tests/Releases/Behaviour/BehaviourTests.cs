using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Releases.Behaviour;

/// <summary>Gives the same input to the last release and to this build, and compares what a user sees. They may differ
/// only as <c>differences.txt</c> lists.</summary>
[Needs(Need.FormerRelease)]
public sealed class BehaviourTests(ITestOutputHelper output)
{
    /// <summary>A stalled process can split an entry or exceed a rate. So a difference counts only if it returns in
    /// every attempt. The input stays the same, because a slower sender would hide faults.</summary>
    private static readonly int[] TimeoutFactors = [1, 2, 5];

    internal static readonly Dictionary<string, Func<ComparedNode, Task>> Scenarios = new()
    {
        ["plain"] = node => EntryScenario.PlayAsync(node, ""),
        ["multiline"] = node => EntryScenario.PlayAsync(
            node, $"stage.multiline {{\n firstline = `^\\d`\n max_wait_time = \"{node.TimeoutFactor}s\"\n}}"),
        ["detect"] = node => EntryScenario.PlayAsync(node, "stage.detect { }"),
        ["pack"] = node => EntryScenario.PlayAsync(node, """stage.pack { labels = ["team"] }"""),
        ["limit-waits"] = node => EntryScenario.PlayAsync(node, "stage.limit {\n rate = 500\n burst = 6\n}"),
        ["limit-drops"] = node => EntryScenario.PlayAsync(
            node, "stage.limit {\n rate = 300\n burst = 6\n drop = true\n}", isLossy: true),
        ["levels"] = LevelScenario.PlayAsync,
        ["ordinary"] = OrdinaryTextScenario.PlayAsync,
        ["piped"] = PipedOutputScenario.PlayAsync,
        ["loki-faults"] = FaultScenarios.PlayLokiAsync,
        ["prometheus-timeout"] = FaultScenarios.PlayPrometheusAsync,
    };

    public static TheoryData<string> Names => [.. Scenarios.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task This_build_behaves_as_the_last_release_except_where_intended(string scenario)
    {
        var intended = IntendedDifferences.Read();
        List<Difference>? lasting = null;
        foreach (var timeoutFactor in TimeoutFactors)
        {
            var seen = await Task.WhenAll(
                ObserveAsync(Environment.GetEnvironmentVariable("WEIR_OLD")!, scenario, timeoutFactor),
                ObserveAsync(WeirProcess.Binary, scenario, timeoutFactor));
            var found = intended.FindOthers(scenario, seen[0], seen[1]);
            foreach (var (key, value) in seen[1]) output.WriteLine($"{key}: {value}");
            output.WriteLine($"differences with timeout factor {timeoutFactor}:\n{string.Join('\n', found)}");
            lasting = found.FindAll(one => lasting?.Exists(earlier => earlier.Key == one.Key) ?? true);
            if (lasting.Count == 0) return;
        }

        Assert.Fail($"fix these differences, or list them in differences.txt:\n{string.Join('\n', lasting!)}");
    }

    private static async Task<IReadOnlyDictionary<string, string>> ObserveAsync(
        string program, string scenario, int timeoutFactor)
    {
        await using var node = new ComparedNode(program, timeoutFactor);
        await Scenarios[scenario](node);
        return node.Observations;
    }
}

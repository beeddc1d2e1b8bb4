using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Discovery;
using Weir.Routing.Pipeline.Enriching;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Routing.Tests.Pipeline.Discovery;

public sealed class StoppedTargetsTests
{
    [Theory]
    [InlineData(RelabelAction.LabelKeep, "ip")]
    [InlineData(RelabelAction.LabelDrop, "__.*")]
    [InlineData(RelabelAction.LabelMap, "__(.+)")]
    public void Rules_neither_remove_nor_copy_the_mark(RelabelAction action, string regex)
    {
        var rules = new RelabelRules([new RuleOptions { Action = action, Regex = regex }]);

        var stopped = rules.Apply(StoppedTargets.Mark(Target("shop")))!;

        Assert.True(StoppedTargets.IsMarked(stopped));
        Assert.Equal(rules.Apply(Target("shop")), StoppedTargets.Unmark(stopped));
    }

    [Theory]
    [InlineData(true, "blog")]
    [InlineData(false, "shop")]
    public void A_stopped_container_enriches_only_until_another_has_its_address(bool isTaken, string expected)
    {
        var sets = new LabelSets();
        var stopped = StoppedTargets.Mark(Target("shop"));
        var table = new EnrichTable(
            new EnrichOptions { Targets = isTaken ? [Target("blog"), stopped] : [stopped], TargetMatchLabel = "ip" });

        var enriched = table.Enrich(sets.Of([new Label("ip", "10.0.0.2")]), sets);

        Assert.Equal(sets.Of(Target(expected)), enriched);
    }

    private static Dictionary<string, string> Target(string name) => new() { ["ip"] = "10.0.0.2", ["name"] = name };
}

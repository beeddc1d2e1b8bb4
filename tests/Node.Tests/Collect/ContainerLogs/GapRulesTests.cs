using Weir.Node.Collect.ContainerLogs;

namespace Weir.Node.Tests.Collect.ContainerLogs;

public sealed class GapRulesTests
{
    [Theory]
    [InlineData("Damaged", "cleared", "Loss")]
    [InlineData("Unverified", "known", "Note")]
    [InlineData("Removed", "", "Note")]
    [InlineData("Removed", "drained", "Nothing")]
    [InlineData("Removed", "drained known", "Loss")]
    [InlineData("RunSkipped", "drained", "Loss")]
    [InlineData("RunSkipped", "handed", "Note")]
    [InlineData("PositionGone", "", "Loss")]
    [InlineData("PositionGone", "drained", "Note")]
    [InlineData("PositionGone", "cleared", "Note")]
    [InlineData("PositionGone", "pause", "Note")]
    [InlineData("PositionGone", "cleared handed known", "Loss")]
    public void Only_evidence_makes_a_loss(string cause, string facts, string verdict)
    {
        var gap = new LogGap(From: 10, To: 20, Enum.Parse<GapCause>(cause))
        {
            HasKnownLine = facts.Contains("known"),
            WasReadToEnd = facts.Contains("drained"),
            MayBeCleared = facts.Contains("cleared"),
            WasHandedOver = facts.Contains("handed"),
            UsualPause = facts.Contains("pause") ? 10 : 0,
        };

        Assert.Equal(Enum.Parse<GapVerdict>(verdict), GapRules.Decide(gap));
    }
}

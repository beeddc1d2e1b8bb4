using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Ledger;
using Weir.Support;

namespace Weir.Node.Tests.Operations.Ledger;

public sealed class AuditShortfallTests
{
    private const string Destination = "loki.write.a b";

    private static readonly DateTimeOffset Now = new(2026, 3, 4, 12, 0, 0, TimeSpan.Zero);
    private static readonly AuditShortfall Ten = new(Destination, 10, 0, Now.AddHours(-2), Now);

    [Theory]
    [InlineData(1, 0, 0, "loss.at_endpoint 10")]
    [InlineData(1, 3, 4, "loss.at_endpoint 3")]
    [InlineData(1, 3, 7, "delivery.not_found 7")]
    [InlineData(1, 10, 0, "")]
    [InlineData(24, 0, 0, "")]
    public void Dead_letters_the_backlog_and_retention_are_no_loss_at_the_endpoint(
        int hoursAgo, int rejected, int waiting, string expected)
    {
        var finding = new AuditFinding(Destination, "loki", "", "{}", Now.AddHours(-hoursAgo), 50, 10, 0);
        LedgerBalance[] ledger =
        [
            new() { Key = Destination, DeadLetters = new(rejected, 0), Waiting = new(waiting, 0) },
            new() { Key = "loki.write.other", Discarded = new(100, 0) },
        ];

        var faults = AuditShortfall.Find([finding], ledger, Now.AddDays(-2), Now).Select(found => found.ToFault());

        Assert.Equal(expected, string.Concat(faults.Select(fault => $"{fault.Code} {fault["count"]}")));
    }

    [Theory]
    [InlineData(null, 10)]
    [InlineData(1, 10)]
    [InlineData(2, 4)]
    public void Only_an_audit_that_covers_a_shortfall_lowers_it(int? completeHours, int expected)
    {
        var recent = new RecentShortfalls();
        recent.Record([Ten], null, Now);

        recent.Record([Ten with { Lines = 4 }], completeHours is null ? null : Now.AddHours(-completeHours.Value), Now);

        Assert.Equal(expected, Assert.Single(recent.List(Now)).Lost);
    }

    [Fact]
    public void A_damaged_row_does_not_affect_the_others() => Fuzz.Run(300, random =>
    {
        var row = "";
        new RecentShortfalls { Changed = text => row = text }.Record([Ten], null, Now);

        var read = RecentShortfalls.Parse(row + Fuzz.Damage(random, row, [" ", "%", "-", "9999", "\n"]));

        Assert.Equal(Ten, read.List(Now).First());
    });
}

using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Ledger;

public sealed class AuditShortfallTests
{
    private const string Destination = "loki.write.a b";

    private static readonly DateTimeOffset Now = new(2026, 3, 4, 12, 0, 0, TimeSpan.Zero);
    private static readonly AuditShortfall Ten = new(Destination, 10, 0, Now.AddHours(-2), Now);
    private static readonly HourKey Key = new(Destination, "", """{app="shop"}""", Hour: 492_395);

    [Theory]
    [InlineData("own", 3, "loss.at_endpoint 7")]
    [InlineData("own", 10, "")]
    [InlineData("other stream", 30, "loss.at_endpoint 10")]
    [InlineData("other hour", 30, "loss.at_endpoint 10")]
    [InlineData("other tenant", 30, "loss.at_endpoint 10")]
    [InlineData("other endpoint", 30, "loss.at_endpoint 10")]
    [InlineData("older node", 30, "delivery.not_found 10")]
    public void A_dead_letter_explains_only_lines_of_its_own_stream_and_hour(string origin, int lines, string expected)
    {
        var own = new CountedLetters(Destination, "eu", Key.Tenant, Key.Labels, Key.Hour, lines);
        CountedLetters[] letters = origin switch
        {
            "other stream" => [own with { Labels = """{app="noisy"}""" }],
            "other hour" => [own with { Hour = Key.Hour - 1 }],
            "other tenant" => [own with { Tenant = "other" }],
            "other endpoint" => [own with { Endpoint = "us" }],
            "older node" => [],
            _ => [own],
        };
        var row = new LedgerBalance { Destination = Destination, Hour = Now, DeadLetters = new(lines, 0) };

        Assert.Equal(expected, Judge(hoursAgo: 1, [row], letters));
    }

    [Theory]
    [InlineData(1, 0, 0, 0, "loss.at_endpoint 10")]
    [InlineData(1, 3, 4, 0, "loss.at_endpoint 3")]
    [InlineData(1, 3, 7, 0, "delivery.not_found 10")]
    [InlineData(1, 30, 0, 0, "delivery.not_found 10")]
    [InlineData(1, 30, 0, 24, "loss.at_endpoint 10")]
    [InlineData(24, 0, 0, 0, "")]
    public void Discards_and_the_backlog_give_a_note_and_retention_nothing(
        int hoursAgo, int discarded, int waiting, int readHoursAgo, string expected)
    {
        LedgerBalance[] ledger =
        [
            new()
            {
                Destination = Destination, Hour = Now.AddHours(-readHoursAgo), Discarded = new(discarded, 0),
                Waiting = new(waiting, 0),
            },
            new() { Destination = "loki.write.other", Hour = Now, Discarded = new(100, 0) },
        ];

        Assert.Equal(expected, Judge(hoursAgo, ledger, []));
    }

    [Theory]
    [InlineData(40, 10)]
    [InlineData(4, 4)]
    public void A_later_discard_clears_no_proven_loss(int lacking, int expected)
    {
        var recent = new RecentShortfalls();
        recent.Record([Ten], null, Now);

        recent.Record([Ten with { Lines = lacking, Undelivered = 100 }], Now.AddDays(-1), Now);

        Assert.Equal(expected, Assert.Single(recent.List(Now)).Lost);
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

    /// <returns>The fault for ten lacking lines.</returns>
    private static string Judge(int hoursAgo, LedgerBalance[] ledger, CountedLetters[] letters)
    {
        var finding = new AuditFinding(Destination, "loki", "", Key.Labels, Now.AddHours(-hoursAgo), 50, 10, 0)
        {
            Keys = [Key], OtherEndpoints = ["us"],
        };
        var shortfalls = AuditShortfall.Find([finding], ledger, letters, Now.AddDays(-7), Now);
        return string.Concat(
            shortfalls.Select(found => found.ToFault()).Select(fault => $"{fault.Code} {fault["count"]}"));
    }
}

using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Routing.Tests.Cluster.Offers;

public sealed class DecisionsTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void Writers_that_hear_the_same_decisions_in_any_order_agree_and_a_revocation_wins() =>
        Fuzz.Run(200, random =>
    {
        ClusterDecision[] all = [.. Enumerable.Range(0, 12).Select(_ => Any(random))];
        var (one, other) = (new Decisions(_time), new Decisions(_time));

        foreach (var decision in all) one.Merge(decision);
        random.Shuffle(all);
        foreach (var decision in all.Concat(all)) other.Merge(decision);

        Assert.Equal(one.All.OrderBy(Decisions.SubjectOf), other.All.OrderBy(Decisions.SubjectOf));
        Assert.Equal(all.Any(decision => decision.Revoked is not null), one.IsRevoked("h"));
    });

    [Fact]
    public void An_operator_s_word_wins_over_one_from_a_clock_that_is_an_hour_ahead()
    {
        var decisions = new Decisions(_time);
        decisions.Merge(new ClusterDecision
        {
            AtMs = _time.GetUtcNow().AddHours(1).ToUnixTimeMilliseconds(), Tenant = new() { Name = "t", RateBytes = 1 },
        });

        decisions.Decide(new ClusterDecision { Tenant = new() { Name = "t", RateBytes = 2 } });

        Assert.Equal(2, Assert.Single(decisions.All).Tenant.RateBytes);
    }

    private static ClusterDecision Any(Random random) => random.Next(8) switch
    {
        0 => new() { AtMs = random.Next(3), Revoked = new() { Id = "h" } },
        < 3 => new() { AtMs = random.Next(3), Enrolled = new() { Id = "h" } },
        < 6 => new() { AtMs = random.Next(3), Lane = new() { Id = "l", IsPaused = random.Next(2) == 0 } },
        _ => new() { AtMs = random.Next(3), Tenant = new() { Name = "t", RateBytes = random.Next(3) } },
    };
}

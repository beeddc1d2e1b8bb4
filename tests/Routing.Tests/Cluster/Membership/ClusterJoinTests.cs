using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Routing.Tests.Cluster.Membership;

/// <summary>A writer is written as its id and the members that it counts: <c>b:a,b</c>.</summary>
public sealed class ClusterJoinTests
{
    private readonly ClusterJoin _join = new();

    [Theory]
    [InlineData("b:", "", "found")]
    [InlineData("b:", "c:", "found")] // of two that start together, the lower id founds
    [InlineData("b:", "a:", "wait")]
    [InlineData("b:", "b:", "found")] // a load balancer leads to itself
    [InlineData("a:", "b:b c:c,d", "join c")]
    [InlineData("a:", "b:b c:c,d d:c,d", "join c d")]
    [InlineData("a:", "b:a,b", "join b")] // they still count its former actor system
    public void A_new_actor_system_joins_the_best_cluster_at_all_its_members(string self, string others, string step) =>
        Assert.Equal(step, Next(self, others, seconds: 0));

    [Fact]
    public void A_writer_founds_a_cluster_if_the_one_with_a_lower_id_does_not()
    {
        Assert.Equal("wait", Next("b:", "a:", seconds: 9));
        Assert.Equal("found", Next("b:", "a:", seconds: 10));
    }

    [Theory]
    [InlineData("", 24, "wait")] // the link has failed, but it must not found a cluster in this actor system
    [InlineData("", 25, "JoinTimedOut")]
    [InlineData("a:a", 25, "JoinTimedOut")]
    [InlineData("a:a,b", 1, "wait")]
    [InlineData("a:a,c c:a,c", 1, "join a c")]
    [InlineData("c:a,c", 1, "join c")]
    [InlineData("a:", 1, "OtherCluster")]
    [InlineData("c:c", 1, "OtherCluster")]
    public void An_actor_system_tries_one_cluster(string others, int seconds, string step)
    {
        Assert.Equal("join a", Next("b:", "a:a", seconds: 0));
        Assert.Equal(step, Next("b:", others, seconds));
    }

    [Theory]
    [InlineData(true, false, "NewKey")]
    [InlineData(false, true, "OtherFamily")]
    public void A_new_key_or_address_family_replaces_the_actor_system_of_a_member(
        bool hasNewKey, bool needsOtherFamily, string reason)
    {
        Next("a:", "", seconds: 0);
        Assert.Equal("wait", Next("a:a", "", seconds: 1));
        var facts = new JoinFacts(Read("a:a"), SystemStatus.Up, [], Asked: 0)
        {
            HasNewKey = hasNewKey, NeedsOtherFamily = needsOtherFamily,
        };

        var step = _join.Next(facts, TimeSpan.FromSeconds(2));

        Assert.Equal(reason, Assert.IsType<JoinStep.Restart>(step).Reason.ToString());
    }

    [Fact]
    public void Further_seeds_are_tried_once_and_do_not_extend_the_attempt()
    {
        Next("b:", "a:a", seconds: 0);
        Next("b:", "a:a,c c:a,c", seconds: 20);

        Assert.Equal("wait", Next("b:", "a:a,c c:a,c", seconds: 21));
        Assert.Equal("JoinTimedOut", Next("b:", "a:a,c c:a,c", seconds: 25));
    }

    [Fact]
    public void A_writer_that_is_admitted_but_never_up_begins_again()
    {
        Next("b:", "a:a", seconds: 0);

        Assert.Equal("wait", Next("b:a,b", "", seconds: 24, SystemStatus.Admitted));
        Assert.Equal("JoinTimedOut", Next("b:a,b", "", seconds: 25, SystemStatus.Admitted));
    }

    [Fact]
    public void The_time_for_a_join_grows_to_a_cap_and_starts_again_after_a_success()
    {
        foreach (var limit in (int[])[25, 40, 40]) ExpectTimeout(limit);
        BecomeMember("b:a,b");
        ExpectTimeout(25);

        void ExpectTimeout(int seconds)
        {
            _join.OnStarted(TimeSpan.Zero);
            Next("b:", "a:a", seconds: 0);
            Assert.Equal("wait", Next("b:", "a:a", seconds - 1));
            Assert.Equal("JoinTimedOut", Next("b:", "a:a", seconds));
        }
    }

    [Theory]
    [InlineData("a:a", "b:b,c", "OtherCluster", "OtherCluster")]
    [InlineData("b:b,c", "a:a", "wait", "wait")]
    [InlineData("c:c,d", "a:a,b", "OtherCluster", "OtherCluster")] // of equal halves exactly one gives way
    [InlineData("a:a,b", "c:c,d", "wait", "wait")]
    [InlineData("c:c", "a:a,b,c", "wait", "OtherCluster")] // they have yet to notice, or never will
    [InlineData("a:a,b,c", "c:c", "wait", "wait")]
    [InlineData("c:a,c", "b:a,b", "wait", "OtherCluster")] // two that have just joined, or two lives of a
    [InlineData("a:a,b", "a:a,b b:a,b,c", "wait", "wait")]
    [InlineData("a:a", "b:", "wait", "wait")]
    public void A_member_moves_to_a_better_cluster(string self, string others, string atOnce, string later)
    {
        BecomeMember(self);

        Assert.Equal(atOnce, Next(self, others, seconds: 100));
        Assert.Equal(later, Next(self, others, seconds: 120));
    }

    [Fact]
    public void A_dispute_that_was_settled_does_not_shorten_the_next()
    {
        BecomeMember("c:c");
        Next("c:c", "a:a,c", seconds: 0);
        Next("c:c", "", seconds: 10);

        Assert.Equal("wait", Next("c:c", "a:a,c", seconds: 30));
    }

    [Fact]
    public void A_downed_member_begins_again()
    {
        BecomeMember("a:a,b");

        Assert.Equal("Downed", Next("a:", "", seconds: 1));
    }

    internal static Introduction Read(string text) => new()
    {
        Id = text[..1], Address = text[..1], ActorAddress = text[..1], Members = { Split(text[2..], ',') },
    };

    private static string[] Split(string text, char by) => text.Split(by, StringSplitOptions.RemoveEmptyEntries);

    private void BecomeMember(string self)
    {
        _join.OnStarted(TimeSpan.Zero);
        Next(self[..2], "", seconds: 0);
        Next(self, "", seconds: 0);
        Assert.Equal(JoinState.Member, _join.State);
    }

    private string Next(string self, string others, int seconds, SystemStatus? status = null)
    {
        var own = Read(self);
        var answers = Split(others, ' ').Select(Read).ToList();
        status ??= own.Members.Count > 0 ? SystemStatus.Up : SystemStatus.Outside;
        return _join.Next(new JoinFacts(own, status.Value, answers, Asked: 1), TimeSpan.FromSeconds(seconds)) switch
        {
            JoinStep.Join join => $"join {string.Join(' ', join.Seeds)}",
            JoinStep.Found => "found",
            JoinStep.Restart restart => restart.Reason.ToString(),
            _ => "wait",
        };
    }
}

using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.RemoteConfig.Managed;

public sealed class HostStartTests : ManagedHostRig
{
    [Theory]
    [InlineData("passes", "// 2")]
    [InlineData("is declined", "// 1")]
    [InlineData("does not load", "// 1")]
    public async Task A_returning_host_releases_its_sources_once_it_has_handled_its_revision(string fate, string runs)
    {
        await OrderAsync(1);
        await RestartAsync();
        if (fate == "is declined") Forecast = new(RolloutFaults.StopsDelivery.Create(), HasLines: true);
        if (fate == "does not load") Errors = ["wrong"];
        Assert.True(Host.Describe().AwaitsRevision);

        await OrderAsync(2);

        await AdvanceUntilAsync(() => ReleasedWith is not null);
        Assert.Equal(runs, ReleasedWith);
        Assert.False(Host.Describe().AwaitsRevision);
    }

    [Theory]
    [InlineData("confirmation", 0)]
    [InlineData("refusal", 0)]
    [InlineData("silence", 30)]
    public async Task Without_an_order_the_sources_wait_for_at_most_30_seconds(string answer, int seconds)
    {
        await OrderAsync(1);
        await RestartAsync();
        var began = Time.GetUtcNow();
        Assert.Null(ReleasedWith);

        if (answer == "confirmation")
            await Host.AnswerAsync(new Request { RunRevision = new() { KeepsCurrent = true } }, default);
        if (answer == "refusal") Refused.SetResult();
        if (answer == "silence") Time.AdvanceToNext();

        await Signals.PollAsync("the release of the sources", () => ReleasedWith is not null);
        Assert.Equal(("// 1", seconds), (ReleasedWith, (int)(Time.GetUtcNow() - began).TotalSeconds));
        Assert.Equal(1, Host.Describe().Rollout);
    }

    [Fact]
    [Provokes("revision.awaited")]
    public async Task The_sources_wait_for_a_long_plan_and_for_an_order_that_supersedes_it()
    {
        Planning = new();
        await Host.AnswerAsync(new Request { RunRevision = CreateOrder("apply", 1, "// 1") }, default);
        await Signals.PollAsync("the plan", () => Host.Describe().IsOnTrial);
        Assert.Null(Code);

        Time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal("revision.awaited", Code);
        await SendAsync(CreateOrder("--trial 0s", 2, "// 2"));
        Assert.Equal(("// 2", null), (ReleasedWith, Code));
    }

    [Fact]
    public async Task A_stop_does_not_release_the_sources()
    {
        await StopAsync();

        Assert.Null(ReleasedWith);
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, "revision.undeliverable")]
    public async Task A_trial_blames_no_tenant_on_the_revision_if_the_sources_were_held(bool areHeld, string? code)
    {
        AreHeld = areHeld;
        Loading = () => HoldLine("old");

        Assert.Equal(code, (await OrderAsync(1)).Fault?.Code);
    }

    [Fact]
    public async Task A_host_knows_its_older_lines_during_the_trial_too()
    {
        var earlier = Time.GetUtcNow() - TimeSpan.FromSeconds(1);
        var holdsEarlierLines = false;
        Loading = () => holdsEarlierLines = Host.Describe(earlier).HoldsEarlierLines;

        await OrderAsync(1);

        Assert.True(holdsEarlierLines);
    }

    [Fact]
    public async Task A_host_knows_which_lines_are_older_than_its_file_after_a_restart_and_an_unchanged_revision()
    {
        var earlier = Time.GetUtcNow() - TimeSpan.FromSeconds(1);
        Assert.False(Host.Describe(earlier).HoldsEarlierLines);
        await OrderAsync(1);
        var later = Time.GetUtcNow();
        Time.Advance(TimeSpan.FromMinutes(1));

        await SendAsync(CreateOrder("apply", 2, "// 1"));
        await RestartAsync();

        Assert.True(Host.Describe(earlier).HoldsEarlierLines);
        Assert.False(Host.Describe(later).HoldsEarlierLines);
        Assert.False(Host.Describe(oldestLine: null).HoldsEarlierLines);
    }

    [Fact]
    public async Task A_stored_revision_without_the_time_of_its_load_opens()
    {
        await File.WriteAllTextAsync(Path.Combine(Folder.FullName, "revision"),
            """{"rollout":7,"revision":"abc","file":"default.alloy","text":"// 7"}""");

        await RestartAsync();

        Assert.Equal((7L, "// 7"), (Host.Describe().Rollout, Host.File?.Text));
    }
}

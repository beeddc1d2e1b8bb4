using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Pushing.Pushes;

public sealed class PushTests
{
    private static readonly string[] Answers = ["204", "204", "204", "lost", "refused", "429", "500", "400", "413"];

    [Theory]
    [InlineData("a1 b2 c3 d4", "", "a1+b2+c3 d4", "")]
    [InlineData("a1 b2|a3", "", "a1+b2 a3", "")]
    [InlineData("a1 b2|a3", "429", "a1+b2 a1 a3", "")]
    [InlineData("a1 b2 c3", "429 429 429", "a1+b2+c3 a1 b2+c3", "")]
    [InlineData("a1 b2|a3", "400", "a1+b2 a3", "a1")]
    [InlineData("a1 a2|a3", "413", "a1a2 a1 a2 a3", "")]
    [InlineData("a1 b2 c3 d4|a5", "500 204 204 500 500 500", "a1+b2+c3 a1 a1 a1 d4", "a1 a5")]
    public void Answers_decide_the_requests(string fragments, string answers, string requests, string rejected)
    {
        var player = CreatePlayer(new PushRig(), fragments, answers);

        while (player.Step()) Assert.Empty(player.Replayed);

        Assert.Equal((requests, rejected), (string.Join(' ', player.Requests), string.Join(' ', player.Rejected)));
    }

    [Fact]
    public void An_endpoint_that_may_be_down_gets_one_request_at_a_time()
    {
        var player = CreatePlayer(new PushRig { IsResponsive = false }, "a1 b2", "");

        while (player.Step()) Assert.Empty(player.Replayed);

        Assert.Equal(["a1", "b2"], player.Requests);
    }

    [Theory]
    [InlineData(nameof(StopState.Requested), "1+1 Rejected, 3+1 Unsent")]
    [InlineData(nameof(StopState.Overdue), "1+1 Rejected, 3+1 Unsent")]
    public void A_stop_evaluates_the_answers_that_have_arrived_and_sends_no_more(string stop, string progress)
    {
        var player = CreatePlayer(new PushRig(), "a1 b2 c3 d4", "204 400 204");
        while (player.Requests.Count == 0) player.Step();

        player.Push.OnStop(Enum.Parse<StopState>(stop));
        while (player.Step()) Assert.Empty(player.Replayed);

        var ranges = Assert.Single(player.Push.GetProgress()).Value.Ranges;
        Assert.Equal(progress, string.Join(", ", ranges.Select(part => $"{part.First}+{part.Count} {part.State}")));
        Assert.Equal(["a1+b2+c3"], player.Requests);
    }

    [Fact]
    public void A_stop_repeats_nothing_that_was_answered_and_keeps_the_rejections()
    {
        var player = CreatePlayer(new PushRig(), "a1 b2 c3 d4", "204 400 429");
        while (player.Push.Result.Rejected.Count == 0) player.Step();

        var ranges = Assert.Single(player.Push.GetProgress()).Value.Ranges;
        player.Stop();
        while (player.Step()) Assert.Empty(player.Replayed);

        Assert.Equal(["1+1 Rejected", "2+2 Unsent"], ranges.Select(one => $"{one.First}+{one.Count} {one.State}"));
        Assert.Equal(["a1+b2+c3", "c3+d4"], player.Requests);
        Assert.Equal(["b2"], player.Rejected);
    }

    [Theory]
    [InlineData("a1 b2 c3 d4", false, 0)]
    [InlineData("a1 b2 c3", true, 0)]
    [InlineData("a1 b2 c3 d4", true, 2)]
    public void Only_a_late_push_of_several_groups_saves_its_progress(string lines, bool isLate, int saves)
    {
        var player = CreatePlayer(new PushRig { IsLate = isLate }, lines, "");

        while (player.Step()) Assert.Empty(player.Replayed);

        Assert.Equal(saves, player.Saves);
    }

    [Fact]
    public void A_stale_request_is_composed_again_without_the_entries_that_were_found()
    {
        var rig = new PushRig { IsOn = true };
        var player = CreatePlayer(rig, "a1 a2", "500");
        while (player.Requests.Count == 0) player.Step();
        player.Stored.Add("a1");
        rig.Revision++;

        while (player.Step()) Assert.Empty(player.Replayed);

        Assert.Equal(["a1a2", "a2"], player.Requests);
    }

    [Fact]
    public void A_kill_puts_only_the_last_group_in_doubt()
    {
        var player = CreatePlayer(new PushRig { IsLate = true }, "a1 b2 c3 d4 e5 f6 g7", "");
        while (player.Requests.Count < 2) player.Step();

        player.Kill();

        var ranges = Assert.Single(player.Push.GetProgress()).Value.Ranges;
        Assert.Equal([new(3, 3, EntryState.InDoubt), new(6, 1, EntryState.Unsent)], ranges);
    }

    [Fact]
    public void An_entry_in_doubt_does_not_overtake_an_unsent_one()
    {
        List<Fragment> fragments = [PushRig.CreateFragment("a1"), PushRig.CreateFragment("a2")];

        var push = new Push(new PushRig().Context, fragments, Doubt.Open,
            one => FragmentProgress.Create(one == fragments[0] ? EntryState.Unsent : EntryState.InDoubt), default);

        Assert.Equal(["a1"], PushRig.ReadLines(Assert.IsType<PushStep.Attempt>(push.Next(default)).Part.CreateBody()));
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void With_any_answers_and_interruptions_each_entry_has_one_outcome_and_streams_keep_their_order() =>
        Fuzz.Run(Fuzz.Seeds(400, longRun: 20_000), random =>
        {
            var lines = Enumerable.Range(10, random.Next(1, 30)).Select(n => $"{"abcde"[random.Next(5)]}{n}").ToList();
            var fragments = lines.Chunk(random.Next(1, 12))
                .Select(one => PushRig.CreateFragment(string.Join(' ', one)));
            var rig = new PushRig { IsOn = random.Next(2) == 0, IsLate = random.Next(2) == 0 };
            var kills = random.Next(2) == 0;
            var failures = random.Next(2) * 6; // of one stream, which is then postponed
            var player = new PushPlayer(rig, [.. fragments],
                sent => sent[0][0] == 'a' && failures-- > 0 ? "500" : Answers[random.Next(Answers.Length)])
            {
                IsCancelled = () => random.Next(20) == 0,
            };

            while (player.Step())
            {
                rig.IsResponsive = random.Next(4) > 0;
                if (random.Next(20) == 0) rig.Revision++;
                if (random.Next(40) == 0) player.Stop();
                if (kills && random.Next(60) == 0) player.Kill();
            }

            Assert.Equal(lines.Order(), player.Stored.Distinct().Concat(player.Rejected).Order());
            // A kill can forget a rejection, and the endpoint may accept that line the next time.
            var inOrder = player.Stored.Distinct().Except(kills ? player.EverRejected : []);
            Assert.All(inOrder.GroupBy(line => line[0]), own => Assert.Equal(own.Order(), own));
            Assert.Empty(player.Replayed);
            if (rig.IsOn) Assert.Distinct(player.Stored);
        });

    /// <param name="answers">To the first requests; then 204.</param>
    private static PushPlayer CreatePlayer(PushRig rig, string fragments, string answers)
    {
        var script = new Queue<string>(answers.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        return new PushPlayer(rig, [.. fragments.Split('|').Select(lines => PushRig.CreateFragment(lines))],
            _ => script.TryDequeue(out var word) ? word : "204");
    }
}

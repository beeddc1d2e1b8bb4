using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Delivery.Lanes;

/// <summary>The delivery path recovers from a failed move, and from faults that are not the disk's.</summary>
public sealed class DeliveryRecoveryTests
{
    private readonly DeliveryFixture _fixture = new();
    private readonly ScriptedPushClient _away = new((_, _) => ValueTask.FromResult(ScriptedPushClient.Status(401)));
    private readonly ScriptedPushClient _next = new();

    private DestinationSettings Before => DeliveryFixture.Settings(DeliveryFixture.Endpoint(_away, "old"));

    private DestinationSettings After => DeliveryFixture.Settings(DeliveryFixture.Endpoint(_next, "new")) with
    {
        Successors = new Dictionary<string, string> { ["old"] = "new" },
    };

    private IEnumerable<string> Delivered => _next.Pushes.SelectMany(push => push.Entries).Select(entry => entry.Line);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_backlog_that_cannot_be_read_after_a_move_is_reported_and_then_sent_in_order(bool isDiskError) =>
        _fixture.Run(Before, async () =>
        {
            await _fixture.SendAsync("1");
            await WaitAsync(TimeSpan.FromSeconds(5));
            _fixture.Spool.Listing = () => throw (isDiskError ? new IOException() : new InvalidOperationException());

            await _fixture.Delivery.ApplyAsync(DeliveryFixture.Id, After);
            await _fixture.SendAsync("2");
            await WaitAsync(TimeSpan.FromMinutes(3));
            var during = _fixture.Delivery.Lanes;
            _fixture.Spool.Listing = () => { };
            await _fixture.DeliveredAsync();

            Assert.Equal(2, during.Sum(lane => lane.BacklogFragments));
            Assert.All(during, lane => Assert.Equal("spool.unreadable", lane.Fault?.Code));
            Assert.Equal(["1", "2"], Delivered);
            Assert.Empty(_fixture.Spool.Fragments);
            Assert.Null(_fixture.Events.SpoolFault);
        });

    [Fact]
    public void Resent_dead_letters_are_sent_although_the_first_read_failed()
    {
        var loki = new ScriptedPushClient(400);
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(loki)), async () =>
        {
            await _fixture.SendAsync("1");
            await _fixture.DeliveredAsync();
            var letter = Assert.Single(_fixture.Spool.DeadLetters);
            _fixture.Spool.Listing = () => throw new IOException();

            await Assert.ThrowsAsync<IOException>(
                () => _fixture.Delivery.ResendDeadLettersAsync([letter.Id], default).AsTask());
            _fixture.Spool.Listing = () => { };
            await _fixture.SendAsync("2");
            await WaitAsync(TimeSpan.FromMinutes(2));

            Assert.Empty(_fixture.Spool.Fragments);
        });
    }

    [Fact]
    [Provokes("spool.committer_crashed")]
    public void A_committer_that_crashes_is_reported_and_continues_without_new_work() => _fixture.Run(After, async () =>
    {
        _fixture.Spool.Committing = _ => throw new InvalidOperationException();

        await _fixture.SendAsync("1");
        await WaitAsync(TimeSpan.FromMinutes(1));
        var fault = _fixture.Events.SpoolFault;
        _fixture.Spool.Committing = _ => default;
        await WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal("spool.committer_crashed", fault?.Code);
        Assert.Equal(["1"], Delivered);
        Assert.Null(_fixture.Events.SpoolFault);
    });

    [Fact]
    public void A_committer_that_keeps_crashing_does_not_prevent_a_stop()
    {
        _fixture.Spool.Committing = _ => throw new InvalidOperationException();

        _fixture.Run(After, () => _fixture.SendAsync("1"));

        Assert.Empty(Delivered);
    }

    private Task WaitAsync(TimeSpan time) => Task.Delay(time, _fixture.Time);
}

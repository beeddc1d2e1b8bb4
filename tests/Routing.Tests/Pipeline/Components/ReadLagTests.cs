using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Tests.Pipeline.Components;

public sealed class ReadLagTests
{
    private readonly ReadLag _lag = new();

    [Theory]
    [InlineData("quiet", 0, 0, 0, null)]
    [InlineData("busy", 500, 1000, 1000, null)]
    [InlineData("catching up", 1_000_000, 900, 1000, null)]
    [InlineData("stuck", 500, 0, 0, 60)]
    [InlineData("never catching up", 1_000_000, 1000, 1000, 60)]
    [InlineData("slower than its input", 0, 1000, 500, 130)]
    public void A_reader_lags_when_old_data_is_unread_and_the_unread_amount_has_not_fallen(
        string reader, long backlog, long written, long read, int? lagsAtSecond)
    {
        var first = Enumerable.Range(0, 200).Cast<int?>().FirstOrDefault(step =>
            Review(step!.Value, Unread(reader, step.Value * read, backlog + (step.Value * (written - read))))
                .Faults.Count > 0);

        Assert.Equal(lagsAtSecond, first * 10);
    }

    [Fact]
    public void A_stuck_reader_is_not_hidden_by_a_busy_one_and_its_lag_keeps_growing()
    {
        var last = Enumerable.Range(0, 1001)
            .Select(step => Review(step, Unread("stuck", 0, 5), Unread("busy", step * 5000, 5000 - step))).ToList()[^1];

        var fault = Assert.Single(last.Faults);
        Assert.Equal(("source.lagging", "stuck", "10000"), (fault.Code, fault.Subject, fault["lag"]));
        Assert.Equal(TimeSpan.Zero, Review(1001).Lag);
    }

    [Fact]
    public void A_reader_may_wait_for_its_turn_while_the_source_catches_up()
    {
        for (var step = 0; step < 30; step++)
            Assert.Empty(Review(step, Unread("waiting", 0, 5), Unread("first", step, 5000 - step)).Faults);
    }

    [Fact]
    public void Reported_lag_lasts_between_bursts_and_ends_when_nothing_unread_is_a_minute_old()
    {
        // Bursts of 30,000 at steps 0 and 9, and 2,000 are read in each step.
        var lags = Enumerable.Range(0, 32).Select(step =>
            Review(step, Unread("file", step * 2000, (step < 9 ? 30_000 : 60_000) - (step * 2000))).Faults.Count > 0);

        Assert.Equal(Enumerable.Range(0, 32).Select(step => step is >= 9 and < 30), lags.ToList());
    }

    [Fact]
    public void A_reader_that_has_recovered_may_catch_up_with_a_new_backlog()
    {
        for (var step = 0; step < 7; step++) Review(step, Unread("file", 0, 100));
        Assert.Empty(Review(7, Unread("file", 100, 9000)).Faults);

        for (var step = 8; step < 20; step++)
            Assert.Empty(Review(step, Unread("file", 100 + step, 9000 - step)).Faults);
    }

    [Fact]
    public void A_position_that_starts_again_is_new_data()
    {
        for (var step = 0; step < 6; step++) Review(step, Unread("file", 9000, 100));

        Assert.Empty(Review(6, Unread("file", 0, 100)).Faults);
    }

    private static UnreadData Unread(string subject, long position, long amount) =>
        new(subject, position, amount, UnreadUnit.Bytes);

    private ProgressReview Review(int step, params UnreadData[] unread) =>
        _lag.Review(new SourceProgress(unread, null), step * ReadLag.ReviewEvery);
}

using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Foundation.Ports;

public sealed class LokiVisibilityTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(0, 0, false)]
    [InlineData(0, 170, false)]
    [InlineData(-10, 175, false)]
    [InlineData(120, 0, false)]
    [InlineData(120, 41, true)]
    [InlineData(161, 0, true)]
    [InlineData(14_400, 179, true)]
    [InlineData(14_400, 180, false)]
    public void An_entry_may_be_hidden_between_the_ingesters_window_and_its_flush(
        int minutesLate, int minutesAfterSending, bool mayBeHidden)
    {
        var sentAt = _time.GetUtcNow();
        var timestamp = UnixNanoseconds.Of(sentAt.AddMinutes(-minutesLate));

        Assert.Equal(
            mayBeHidden, LokiVisibility.MayBeHidden(timestamp, sentAt, sentAt.AddMinutes(minutesAfterSending)));
    }

    [Theory]
    [InlineData(0, 300, 0)]
    [InlineData(120, 300, 9)]
    [InlineData(300, 300, 14)]
    [InlineData(300, 0, 4)]
    public void The_rule_covers_the_time_in_which_the_imitation_hides_an_entry(
        int minutesLate, int minutesActive, int timesHidden)
    {
        var loki = new LokiRules(_time);
        var held = new List<ReceivedEntry>();
        var sentAt = _time.GetUtcNow();
        var hiddenAt = new List<DateTimeOffset>();

        for (var minute = 0; minute < 300; minute += 10)
        {
            var timestamp = UnixNanoseconds.Of(_time.GetUtcNow().AddMinutes(-minutesLate));
            if (minute <= minutesActive) loki.Take([new("", "{app=\"a\"}", timestamp, "line")], 0, held.Add);
            _time.Advance(TimeSpan.FromSeconds(30));
            if (!loki.IsVisible(held[0])) hiddenAt.Add(_time.GetUtcNow());
            _time.Advance(TimeSpan.FromSeconds(570));
        }

        Assert.Equal(timesHidden, hiddenAt.Count);
        Assert.All(hiddenAt, now => Assert.True(LokiVisibility.MayBeHidden(held[0].Timestamp, sentAt, now)));
    }
}

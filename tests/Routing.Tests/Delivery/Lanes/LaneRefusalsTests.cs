using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Routing.Tests.Delivery.Lanes;

public sealed class LaneRefusalsTests
{
    private const string Behind = "entry too far behind, oldest acceptable timestamp is: 2027-01-01";
    private const string Old = "entry for stream '{a=\"b\"}' has timestamp too old: 2020-01-01T00:00:00Z";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_most_frequent_reason_is_shown_until_it_has_passed_or_is_resent(bool isResent)
    {
        var time = new ManualTime();
        var lane = new LaneKey("loki.write.a", "a", "", 0);
        var refusals = new LaneRefusals(lane, time);
        refusals.Add(2000, "", 400, Behind);
        refusals.Add(50, "", 400, Old);
        Assert.Equal(("rejected.too_far_behind", true), Read());

        if (isResent) refusals.TakeBack(new RefusedLetter(lane, 2050, time.GetUtcNow()));
        else time.Advance(LaneStatus.Lately);
        refusals.Add(50, "", 400, Old);

        Assert.Equal(("rejected.too_old", false), Read());

        (string Code, bool IsMixed) Read()
        {
            var fault = refusals.AddTo(new LaneStatus(lane, default, 0, 0, default, 0, 0, "", null)).Fault!;
            return (fault.Code, fault["is_mixed"].Length > 0);
        }
    }
}

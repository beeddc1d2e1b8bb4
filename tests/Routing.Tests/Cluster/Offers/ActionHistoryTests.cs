using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Routing.Tests.Cluster.Offers;

public sealed class ActionHistoryTests
{
    [Fact]
    public void A_full_history_replaces_the_oldest_entry_of_the_same_writer_only()
    {
        var time = new ManualTime();
        var decisions = new Decisions(time);
        var (quiet, busy) = (Create("quiet"), Create("busy"));
        quiet.Add("ana", "revoke", new string('x', 5000));

        for (var i = 0; i < ActionHistory.EntriesMax + 2; i++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            busy.Add("ben", "pause", $"{i}");
        }

        Assert.Equal(
            Enumerable.Range(2, ActionHistory.EntriesMax).Select(i => $"{i}")
                .Prepend(new string('x', ActionHistory.TargetLengthMax)),
            quiet.All.Select(one => one.Action.Target));

        ActionHistory Create(string id) => new(new KnownWriter { Id = id }, decisions);
    }
}

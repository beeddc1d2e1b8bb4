using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;

namespace Weir.Routing.Tests.Cluster.Membership;

/// <summary>A writer starts at a new address, with a storage folder that was used at another.</summary>
public sealed class CopiedWriterTests
{
    [Theory]
    [InlineData("the original", true)]
    [InlineData("an original of the last release", true)]
    [InlineData("this writer", false)]
    [InlineData("another writer", false)]
    [InlineData("nobody", false)]
    [Provokes("fleet.writer_copied")]
    public void It_is_a_copy_for_as_long_as_another_process_answers_with_its_id(string atOldAddress, bool isCopy)
    {
        var time = new ManualTime();
        var watch = new CopyWatch(time);
        var decisions = new Decisions(time);
        var hosts = new HostInventory(decisions, time) { FindCopy = () => watch.Address };
        var known = new KnownWriters(new KnownWriter { Id = "w", Address = "new:1" }, decisions);
        known.Announce(new KnownWriter { Id = "w", Address = "old:1" }, []);
        known.Announce(known.Self, []);
        decisions.Decide(new ClusterDecision
        {
            Enrolled = new() { Id = "h", Status = HostStatus.Alive, Lifetime = HostLifetime.Permanent },
        });
        hosts.NoteReady();
        var self = new Introduction { Id = "w", Address = "new:1", Incarnation = 1 };
        var other = atOldAddress switch
        {
            "the original" => new Introduction { Id = "w", Address = "old:1", Incarnation = 3 },
            "an original of the last release" => new Introduction { Id = "w", Address = "old:1" },
            "another writer" => new Introduction { Id = "x", Address = "old:1", Incarnation = 3 },
            "this writer" => self,
            _ => null,
        };

        Assert.True(new Schedule(1).Run(time, TimeSpan.FromDays(1), async () =>
        {
            _ = watch.RunAsync(known, IntroduceAsync, default);
            await Task.Delay(TimeSpan.FromHours(2), time);
            Assert.Equal(isCopy ? "fleet.writer_copied" : null, watch.Fault?.Code);
            Assert.Equal(isCopy ? HostStatus.Unknown : HostStatus.Missing, GetProblem().Status);

            other = null;
            await Task.Delay(TimeSpan.FromSeconds(30), time);
            Assert.Null(watch.Fault);
            Assert.Equal(HostStatus.Missing, GetProblem().Status);
        }));

        InventoryHost GetProblem() => Assert.Single(new Roster([], hosts, time.GetUtcNow()).Problems);

        Task IntroduceAsync(string address, CancellationToken cancel)
        {
            var answer = address == self.Address ? self : other;
            if (answer is not null) watch.Compare(self, answer);
            return Task.CompletedTask;
        }
    }
}

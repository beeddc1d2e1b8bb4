using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Rollouts;
using Weir.Support;

namespace Weir.Routing.Tests.Rollouts;

public sealed class RevisionConsentTests
{
    [Theory]
    [InlineData(30_000)]
    [InlineData(0)]
    public void A_rollback_carries_the_consent_of_the_apply_that_it_returns_to(long consentMs)
    {
        var time = new ManualTime();
        var log = new RolloutLog(new Decisions(time), time);
        Revision[] revisions = [new([new("default.alloy", "one")]), new([new("default.alloy", "two")])];
        foreach (var revision in revisions)
        {
            var apply = log.DraftApply(revision.Id, "", 30_000);
            (apply.State, apply.ConsentMs) = (RolloutState.Complete, revision == revisions[0] ? consentMs : 5);
            log.Decide(apply);
        }

        var applied = FindOrder();
        log.Decide(log.DraftRollback("", ""));
        var returned = FindOrder();

        Assert.True(applied is { HasIsRollback: true, IsRollback: false });
        Assert.True(returned is { Text: "one", IsRollback: true, ConsentMs: 0 });
        Assert.Equal(consentMs, returned.RollbackConsentMs);

        RunRevision FindOrder()
        {
            var record = log.Latest!;
            var rollout = new ManagedRollout(
                record.Revision, record.PreviousRevision, id => Array.Find(revisions, one => one.Id == id), _ => false)
            {
                FindRollbackConsentMs = log.FindRollbackConsentMs,
            };
            var state = new NodeState { Name = "h", Managed = new() { File = "default.alloy" } };
            return rollout.FindOrder(record, new Member("h", default, MemberCondition.Alive, default, state))!;
        }
    }

    [Fact]
    public void The_oldest_files_are_forgotten()
    {
        var consent = new RevisionConsent();
        for (var i = 0; i <= RevisionConsent.FilesMax; i++)
            consent.NoteDeclined(CreateOrder(i), RolloutFaults.StopsDelivery.Create());

        var stored = RevisionConsent.Decode(consent.Encode().Split('\n'));

        Assert.Null(stored.FindRefusal(CreateOrder(0)));
        Assert.Equal(new(RolloutFaults.StopsDelivery.Create(), 1, 1000), stored.FindRefusal(CreateOrder(1)));
    }

    [Fact]
    public void A_damaged_file_exempts_no_other_text()
    {
        var consent = new RevisionConsent();
        consent.NoteRun(CreateOrder(1));
        consent.NoteDeclined(CreateOrder(2), RolloutFaults.StopsDelivery.Create());

        Fuzz.Run(1000, random =>
        {
            var text = Fuzz.Damage(random, consent.Encode(), [" ", "\n", "=", "-", "0"]);

            Assert.True(RevisionConsent.Decode(text.Split('\n')).GetConsentMs(CreateOrder(2), running: 9) > 0);
        });
    }

    private static RunRevision CreateOrder(int rollout) =>
        new() { Rollout = rollout, Text = $"// {rollout}", ConsentMs = 1000 };
}

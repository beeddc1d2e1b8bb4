using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class LossRulesTests
{
    [Fact]
    public void Lines_that_were_seen_are_reported_unless_they_are_found() => Fuzz.Run(500, random =>
    {
        var file = CreateEvidence(random) with { HadUnread = true };

        Assert.Equal(file.Rest == FileRest.Found, LossRules.Decide(file) == LossVerdict.None);
    });

    [Fact]
    public void A_running_source_counts_a_loss_only_for_bytes_that_it_saw()
    {
        var quiet = new LossEvidence(FileFate.Truncated);

        Assert.Equal(LossVerdict.None, LossRules.Decide(quiet));
        Assert.Equal(LossVerdict.Gap, LossRules.Decide(quiet with { WasBusy = true }));
        Assert.Equal(LossVerdict.Loss, LossRules.Decide(quiet with { HasGrown = true }));
    }

    [Fact]
    public void A_short_copy_is_a_gap_whether_the_source_ran_or_not()
    {
        var copied = new LossEvidence(FileFate.Truncated, FileRest.ShortCopy);

        Assert.Equal(LossVerdict.Gap, LossRules.Decide(copied with { HasGrown = true }));
        Assert.Equal(LossVerdict.Gap, LossRules.Decide(copied with { WasStopped = true }));
    }

    private static LossEvidence CreateEvidence(Random random)
    {
        bool Toss() => random.Next(2) == 0;
        var fate = random.GetItems(Enum.GetValues<FileFate>(), 1)[0];
        var rest = random.GetItems(Enum.GetValues<FileRest>(), 1)[0];
        return new LossEvidence(fate, rest, Toss(), Toss(), Toss(), Toss(), Toss(), Toss());
    }
}

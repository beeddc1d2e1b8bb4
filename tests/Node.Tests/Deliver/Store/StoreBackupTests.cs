using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.Deliver.Store;

[Trait("Kind", "Slow")]
public sealed class StoreBackupTests : DamagedStoreTrial
{
    [Fact]
    public void A_backup_of_a_running_store_restores_its_lines()
    {
        Fill();
        var backup = Path.Combine(Folder, "backup");
        Execute($"VACUUM INTO '{backup}'");
        var saved = Model.Lines.Count;
        Fill();
        Close();
        Model.Lines.RemoveRange(saved, Model.Lines.Count - saved);

        Array.ForEach(Directory.GetFiles(Folder, "store.db*"), File.Delete);
        File.Move(backup, StorePath);

        Assert.Equal(0, Model.Compare(Store, queries: 2));
        Assert.Null(Store.Maintenance.MeasureConversion());
        Assert.Empty(Notes);
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void A_recovered_store_that_is_copied_stays_as_complete_as_it_was(bool isUnreadable, bool hasFingerprint)
    {
        Fill();
        ZeroRoot("streams");
        if (isUnreadable) ZeroPage(1);
        Fill();
        var loss = Store.Recovery.Loss with { Generation = 0 };
        Close();
        if (!hasFingerprint) Execute("DELETE FROM marks WHERE name = 'replaced_file'");
        Clock.Advance(TimeSpan.FromHours(2));

        File.SetLastWriteTimeUtc(DamagedPath, Clock.GetUtcNow().UtcDateTime);

        Assert.Equal(loss, Store.Recovery.Loss with { Generation = 0 });
        Assert.Equal(isUnreadable, IsPartial(from: 0));
        Assert.Equal(FaultLevel.Note, Note.Level);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_backup_that_is_older_than_the_damage_reports_the_lines_since(bool wasReplacedBefore, bool hasOldTime)
    {
        Fill();
        if (wasReplacedBefore) ZeroRoot("streams");
        Fill();
        var backup = Path.Combine(Folder, "backup");
        Execute($"VACUUM INTO '{backup}'");
        Clock.Advance(TimeSpan.FromMinutes(1));
        Fill();
        ZeroRoot("streams");
        Fill();
        Close();

        Array.ForEach(Directory.GetFiles(Folder, "store.db-???"), File.Delete);
        File.Move(backup, StorePath, overwrite: true);
        if (hasOldTime) File.SetLastWriteTimeUtc(DamagedPath, DateTime.UnixEpoch);

        Assert.NotEmpty(Note["period"]);
        Assert.True(IsPartial(from: Model.Lines[^1].Time));
        var loss = Store.Recovery.Loss;
        Assert.True(loss.From > Model.Lines[0].Time);
        Close();
        Clock.Advance(TimeSpan.FromMinutes(1));
        File.SetLastWriteTimeUtc(DamagedPath, Clock.GetUtcNow().UtcDateTime);
        Assert.Equal(loss, Store.Recovery.Loss);
    }
}

using Weir.Node.Watch.Alerting.State;
using Weir.Protocol.Cluster;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

public sealed class SilenceBackupTests : IDisposable
{
    private readonly string _path = Path.Combine(Path.GetTempPath(), $"weir-silences-{Guid.NewGuid():N}");
    private readonly ManualTime _time = new();

    [Fact]
    public void Silences_of_the_spool_are_copied_at_the_start_and_return_without_it()
    {
        Start(CreateSnapshot(endsAt: long.MaxValue));

        Assert.Equal(long.MaxValue, Start(new AlertSnapshot()).List().Silences["a"].EndsAt);
    }

    [Fact]
    public void An_older_backup_does_not_revive_a_silence_that_was_ended()
    {
        Start(CreateSnapshot(endsAt: long.MaxValue));

        Assert.Equal(1, Start(CreateSnapshot(endsAt: 1)).List().Silences["a"].EndsAt);
        Assert.Equal(1, Start(new AlertSnapshot()).List().Silences["a"].EndsAt);
    }

    [Fact]
    public void Without_silences_nothing_is_written()
    {
        Start(new AlertSnapshot());

        Assert.False(File.Exists(_path));
    }

    public void Dispose() => File.Delete(_path);

    private static AlertSnapshot CreateSnapshot(long endsAt) =>
        new() { Silences = { ["a"] = new SilenceRecord { EndsAt = endsAt, KeptUntil = long.MaxValue } } };

    private AlertState Start(AlertSnapshot inSpool)
    {
        var state = new AlertState(inSpool, "w", _time);
        var backup = new SilenceBackup(new StateFile(_path, _time), state);
        backup.Restore();
        backup.Save();
        return state;
    }
}

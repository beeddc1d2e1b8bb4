using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.State;

/// <summary>Keeps a copy of the silences in a writer's cluster folder. Operators back up that folder, but not the
/// spool, which has the rest of the alert state.</summary>
/// <seealso href="docs/formats/alerts.md"/>
internal sealed class SilenceBackup(IStateFile file, AlertState state)
{
    private const int Format = 1;

    private StoredSilences _stored = new();

    public Fault? Fault => file.Fault;

    /// <summary>Adds the backed-up silences that the state lacks. Those that have ended since the backup stay
    /// ended.</summary>
    public void Restore()
    {
        var loaded = file.Load(StoredSilences.Parser);
        if (loaded.Format > Format) return;
        _stored = loaded.Clone();
        state.Merge(new AlertSnapshot { Silences = { loaded.Silences } }, isFromEvaluator: false, sentAt: 0);
    }

    /// <summary>Writes the file if the silences have changed.</summary>
    public void Save()
    {
        var current = new StoredSilences { Format = Format, Silences = { state.List().Silences.ToDictionary() } };
        if (current.Silences.Equals(_stored.Silences) && !file.HasFailed) return;
        _stored = current;
        file.Write(current.ToByteArray());
    }
}

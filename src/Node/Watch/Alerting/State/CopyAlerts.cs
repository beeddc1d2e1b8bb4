using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.State;

/// <summary>Handles duplicates of a writer, which have the same identity. Both send notifications, and an operator may
/// stop either one. So they exchange their open alerts, and the remaining writer takes over those of the other.
/// Thread-safe.</summary>
/// <seealso href="docs/formats/alerts.md"/>
internal sealed class CopyAlerts
{
    private const int Format = 1;
    private const int CopiesMax = 8;

    /// <summary>The size limit for one list of open alerts. It is enough for about 1,000 alerts.</summary>
    private const int BytesMax = 1 << 20;

    private readonly Lock _gate = new();
    private readonly IStateFile _file;
    private readonly TimeProvider _time;
    private readonly StoredCopyAlerts _stored;
    private readonly Dictionary<string, long> _heardAt;
    private bool _isChanged;

    public CopyAlerts(IStateFile file, TimeProvider time)
    {
        _file = file;
        _time = time;
        var loaded = file.Load(StoredCopyAlerts.Parser);
        _stored = loaded.Format == Format ? loaded : new StoredCopyAlerts { Format = Format };
        _heardAt = _stored.Copies.Keys.ToDictionary(address => address, _ => time.GetTimestamp());
    }

    public Fault? Fault => _file.Fault;

    public static OpenAlerts ListOpen(AlertState state)
    {
        var listing = state.List();
        var firing = listing.Active.Where(alert => alert.FiredAt > 0);
        var ending = listing.Resolved.Where(alert => alert.Owed.Count > 0);
        var open = new OpenAlerts();
        var bytes = 0;
        foreach (var alert in firing.Concat(ending))
        {
            alert.Example = "";
            bytes += alert.CalculateSize();
            if (bytes > BytesMax) break;
            open.Alerts.Add(alert);
        }

        return open;
    }

    /// <summary>Exchanges the lists of open alerts with duplicates of this writer, while it is the evaluator.</summary>
    public void Follow(CopyWatch watch, AlertState state)
    {
        watch.ReadAlerts = () => state.IsEvaluating ? ListOpen(state).ToByteString() : null;
        watch.AlertsHeard += (address, open) =>
        {
            if (state.IsEvaluating) Note(address, OpenAlerts.Parser.ParseFrom(open));
        };
    }

    public void Note(string address, OpenAlerts open)
    {
        lock (_gate)
        {
            var before = _stored.Copies.GetValueOrDefault(address);
            if (before is null && _stored.Copies.Count >= CopiesMax) return;
            _heardAt[address] = _time.GetTimestamp();
            _stored.Copies[address] = open;
            _isChanged |= !open.Equals(before);
        }
    }

    /// <returns>The open alerts of the duplicate writers that are no longer heard from.</returns>
    public List<AlertRecord> TakeAbandoned()
    {
        List<AlertRecord> abandoned = [];
        lock (_gate)
        {
            foreach (var (address, heardAt) in _heardAt)
            {
                if (_time.GetElapsedTime(heardAt) < CopyWatch.ShownFor) continue;
                abandoned.AddRange(_stored.Copies[address].Alerts);
                _stored.Copies.Remove(address);
                _heardAt.Remove(address);
                _isChanged = true;
            }
        }

        return abandoned;
    }

    /// <summary>Saves the lists. Call this after saving the snapshot, which contains the alerts from
    /// <see cref="TakeAbandoned"/>.</summary>
    public void Save()
    {
        lock (_gate)
        {
            if (_isChanged || _file.HasFailed) _file.Write(_stored.ToByteArray());
            _isChanged = false;
        }
    }
}

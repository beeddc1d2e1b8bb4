using System.Buffers.Text;
using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Keeps the progress of unfinished pushes in the spool, as one position for each lane. Thread-safe.</summary>
/// <remarks>If the disk fails, delivery goes on. An outdated record can cause duplicates after a restart, but no loss,
/// because a settled entry stays settled.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class ProgressStore
{
    private const string Prefix = "progress";
    private const int AttemptsMax = 3;

    /// <summary>The longest wait for the disk. A host has 3 s to answer a writer's heartbeat.</summary>
    private static readonly TimeSpan CommitTimeMax = TimeSpan.FromSeconds(2);

    private readonly ISpool _spool;
    private readonly Committer _committer;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly Dictionary<LaneKey, Dictionary<FragmentName, FragmentProgress>> _lanes = [];
    private readonly HashSet<LaneKey> _changed = [];
    private readonly ChangeSignal _written = new();
    private long _noted; // the number of calls of Note
    private long _writtenTo; // how many of those calls a commit has covered

    public ProgressStore(ISpool spool, Committer committer, TimeProvider time)
    {
        _spool = spool;
        _committer = committer;
        _time = time;
        foreach (var row in spool.PositionsAtOpen)
        {
            if (!row.Source.Key.StartsWith(Prefix, StringComparison.Ordinal) || !Base64.IsValid(row.Context)) continue;
            var words = Array.ConvertAll(row.Source.Key.Split(' '), Uri.UnescapeDataString);
            if (words is not [Prefix, var number, var endpoint, var tenant]) continue;
            if (!int.TryParse(number, CultureInfo.InvariantCulture, out var partition)) continue;
            var lane = new LaneKey(row.Source.Component, endpoint, tenant, partition);
            _lanes[lane] = ProgressRecord.Read(Convert.FromBase64String(row.Context));
        }
    }

    public FragmentProgress? Find(LaneKey lane, Fragment fragment)
    {
        lock (_gate)
            if (!_lanes.ContainsKey(lane)) return null;
        var name = FragmentName.Of(fragment); // computes a checksum, so do it outside the lock
        lock (_gate) return _lanes.GetValueOrDefault(lane)?.GetValueOrDefault(name);
    }

    /// <summary>Records the progress of fragments. It takes effect at once and is committed soon. Never
    /// blocks.</summary>
    public void Note(LaneKey lane, IReadOnlyDictionary<Fragment, FragmentProgress> progress)
    {
        if (progress.Count == 0) return;
        var named = progress.Select(pair => (FragmentName.Of(pair.Key), pair.Value)).ToList();
        lock (_gate)
        {
            _lanes.TryAdd(lane, []);
            foreach (var (name, own) in named) _lanes[lane][name] = own;
            _changed.Add(lane);
            _noted++;
        }

        _ = RunAsync(WriteAsync, afterAcknowledgements: false);
    }

    /// <summary>Waits until all noted progress is durable. It also returns if the commit fails or times out.</summary>
    public async ValueTask FlushAsync(CancellationToken cancel)
    {
        var noted = Volatile.Read(ref _noted);
        using var late = new CancellationTokenSource(CommitTimeMax, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        try
        {
            for (var seen = _written.Version; Volatile.Read(ref _writtenTo) < noted; seen = _written.Version)
                await _written.WaitAsync(seen, either.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // Give up waiting. The committer reports a disk that does not respond.
        }
    }

    /// <summary>Forgets a lane's fragments up to an id, once the spool has their acknowledgements.</summary>
    public void Forget(LaneKey lane, long to)
    {
        FragmentName[] settled;
        lock (_gate)
        {
            if (!_lanes.TryGetValue(lane, out var fragments)) return;
            settled = [.. fragments.Keys.Where(name => name.Id <= to)];
        }

        _ = RunAsync(() =>
        {
            lock (_gate)
            {
                var fragments = _lanes.GetValueOrDefault(lane, []);
                foreach (var name in settled) fragments.Remove(name);
                if (fragments.Count == 0) _lanes.Remove(lane);
                _changed.Add(lane);
            }

            return WriteAsync();
        }, afterAcknowledgements: true);
    }

    public List<LaneKey> ListLanes()
    {
        lock (_gate) return [.. _lanes.Keys];
    }

    private static SourceKey GetKey(LaneKey lane) => new(lane.Destination, string.Create(CultureInfo.InvariantCulture,
        $"{Prefix} {lane.Partition} {Uri.EscapeDataString(lane.Endpoint)} {Uri.EscapeDataString(lane.Tenant)}"));

    private async Task RunAsync(Func<ValueTask> step, bool afterAcknowledgements)
    {
        try
        {
            await _committer.RunBetweenCommitsAsync(step, CancellationToken.None, afterAcknowledgements);
        }
        catch (IOException)
        {
            // The lane's next change writes its whole record again.
        }
    }

    /// <summary>Writes the records of all changed lanes in one commit, so that stopping many lanes takes few
    /// commits.</summary>
    private async ValueTask WriteAsync()
    {
        SpoolTransaction transaction;
        long noted;
        lock (_gate)
        {
            if (_changed.Count == 0) return;
            var rows = _changed.Where(_lanes.ContainsKey).Select(lane =>
                new SourcePosition(GetKey(lane), 0, Convert.ToBase64String(ProgressRecord.Write(_lanes[lane]))));
            transaction = new SpoolTransaction { Forgotten = [.. _changed.Select(GetKey)], Positions = [.. rows] };
            noted = _noted;
            _changed.Clear();
        }

        try
        {
            await CommitAsync(transaction, AttemptsMax);
        }
        finally
        {
            Volatile.Write(ref _writtenTo, noted);
            _written.Set();
        }
    }

    private async ValueTask CommitAsync(SpoolTransaction transaction, int attempts)
    {
        try
        {
            await _spool.CommitAsync(transaction, CancellationToken.None);
        }
        catch (IOException) when (attempts > 1)
        {
            await CommitAsync(transaction, attempts - 1);
        }
    }
}

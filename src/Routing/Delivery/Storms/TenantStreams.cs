using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Storms;

/// <summary>Decides which streams of one destination and tenant go to side lanes. Thread-safe.</summary>
/// <remarks>A stream may move to a side lane at any time, because a side lane waits for the older fragments of the
/// shared lane (see <see cref="LaneGroup"/>). The shared lane does not wait for side lanes, so a stream returns only
/// when its side lane is empty.</remarks>
/// <seealso href="docs/decisions/0088-side-lanes.md"/>
internal sealed class TenantStreams(string destination, string tenant, SideLanes node)
{
    private const int StreamsMax = 4096;
    private const int QuietStreamsMax = 256;
    private const int ServicesMax = 1024;

    // Divisors of the backlog threshold at which streams move to side lanes. The backlog is measured again whenever
    // 1/16 of the threshold has arrived. A stream counts as heavy only if it has added at least 1/4 of the threshold.
    private const int ReviewPart = 16;
    private const int HeavyPart = 4;
    private const int MeteredThresholds = 16;

    // The most side lanes for single streams of one service, enough for stdout and stderr. Further streams share one.
    private const int SingleLanesMax = 2;

    // If a service's streams have just been joining a side lane, a stream with this many bytes in one batch joins it at
    // once. Otherwise 200 files would each put a full batch into the shared lane.
    private const int BurstBytes = 48 * 1024;
    private static readonly TimeSpan SpreadTime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly StreamMeter _meter = new();
    private readonly Dictionary<string, ServiceRate> _rates = [];
    private readonly List<SideLane> _sides = [];
    private readonly Dictionary<LabelSet, SideLane> _assigned = [];
    private readonly HashSet<LabelSet> _quiet = []; // seen in the shared lane during a backlog
    private readonly PauseGate _open = new(); // down while a side lane is closing
    private SideLane? _closing;
    private long _threshold = SideLanes.ThresholdMin;
    private long _waitingBytes; // the shared lane's backlog at the last review
    private long _newBytes; // input since the last review
    private long _unstoredBytes; // bytes for the shared lane that are not committed yet
    private bool _isForgetting; // true while the stored records of a closed side lane are being deleted
    private bool _wasUsed = true;
    private volatile bool _isRetired;

    public string Destination => destination;

    public string Tenant => tenant;

    /// <summary>Whether the tenant was idle and this object moves no more streams. The caller must then get a new
    /// one.</summary>
    public bool IsRetired => _isRetired;

    /// <summary>Counts a stream's part of a batch. Count all parts before <see cref="TryEnter"/>.</summary>
    public void Count(LabelSet stream, string source, in StreamInput input)
    {
        var bytes = input.Bytes;
        lock (_gate)
        {
            _wasUsed = true;
            if (!_rates.TryGetValue(input.Service, out var rate) && _rates.Count < ServicesMax)
                _rates[input.Service] = rate = new ServiceRate(input.At);
            rate?.Add(input);
            if (_isRetired || _assigned.ContainsKey(stream)) return;
            if (_sides.Count > 0 && bytes >= BurstBytes && TryJoin(new MeteredStream(stream, source))) return;
            _newBytes += bytes;
            var hasBacklog = _waitingBytes + _newBytes >= _threshold / HeavyPart;
            if (hasBacklog) _meter.Add(stream, source, bytes);
            if ((hasBacklog || _sides.Count > 0) && _quiet.Count < QuietStreamsMax) _quiet.Add(stream);
        }
    }

    /// <summary>Chooses the lane for a stream's part of a batch.</summary>
    /// <param name="intake">Measures the batches that wait for the destination's builders.</param>
    /// <param name="side">Null for the shared lane. Otherwise, call <see cref="Leave"/> after posting the part.</param>
    /// <returns>False while the stream's side lane is closing. Call <see cref="AwaitOpenAsync"/> and try
    /// again.</returns>
    public bool TryEnter(LabelSet stream, in StreamInput input, ByteGate intake, out SideLane? side)
    {
        lock (_gate)
        {
            if (_newBytes >= _threshold / ReviewPart && !_isRetired) Review(intake);
            if (!_assigned.TryGetValue(stream, out side))
            {
                _unstoredBytes += input.Bytes;
                return true;
            }

            if (side == _closing) return false;
            side.Users++;
            side.Bytes += input.Bytes;
            side.Growth.Add(input);
            return true;
        }
    }

    public void Leave(SideLane side)
    {
        lock (_gate) side.Users--;
    }

    public ValueTask AwaitOpenAsync(CancellationToken cancel) => _open.PassAsync(cancel);

    /// <summary>Accounts for a fragment that was committed, whose bytes its lane counts from now on.</summary>
    public void NoteStored(Fragment fragment)
    {
        var number = PartitionNumber.GetSide(fragment.Key.Partition);
        lock (_gate)
        {
            if (number == 0) _unstoredBytes = Math.Max(_unstoredBytes - fragment.Facts.LineBytes, 0);
            else FindSide(number)?.Growth.NoteStored(fragment.Facts.LineBytes, fragment.Body.Length, node.Now);
        }
    }

    public void Restore(SideLaneRecord record)
    {
        var growth = new BacklogGrowth(record.Stream.Service, node.Now, earlierRate: null, isRestored: true);
        lock (_gate) Add(record.Stream, FindSide(record.Side) ?? new SideLane(record.Side, growth));
    }

    /// <summary>Forgets silent services, and the causes of backlogs that have been delivered.</summary>
    /// <param name="ageMax">A side lane keeps up if its oldest data is younger.</param>
    /// <param name="hasBacklog">Whether any lane of the tenant has a backlog.</param>
    public void Expire(TimeSpan ageMax, bool hasBacklog)
    {
        var now = node.Now;
        lock (_gate)
        {
            foreach (var (service, rate) in _rates)
            {
                if (!hasBacklog) rate.RecentBytes /= 2;
                if (now - rate.OpenedAt > ServiceRate.MemorySeconds) _rates.Remove(service);
            }

            foreach (var side in _sides)
            {
                var readsOldLines = now - side.Growth.OldLinesAt < 2 * ageMax.TotalSeconds;
                var hasJustBegun = now - side.Growth.BeganAt < 2 * ageMax.TotalSeconds;
                if (!readsOldLines && !hasJustBegun && !IsBehind(side.Number)) side.Growth = BeginGrowth(side.Service);
            }
        }

        bool IsBehind(int side) => node.Lanes.FindSideAge(destination, tenant, side) >= ageMax;
    }

    /// <returns>The service that has added the most to the current backlog; "" if unknown.</returns>
    public string FindLargestService()
    {
        lock (_gate) return _rates.Count == 0 ? "" : _rates.MaxBy(rate => rate.Value.RecentBytes).Key;
    }

    /// <returns>The side lanes that got at most this many bytes since the last call.</returns>
    public List<SideLane> TakeCalm(long bytesMax)
    {
        lock (_gate)
        {
            var calm = _sides.FindAll(side => side.Bytes - side.CheckedBytes <= bytesMax);
            foreach (var side in _sides) side.CheckedBytes = side.Bytes;
            return calm;
        }
    }

    /// <summary>Holds back new lines for a side lane until <see cref="EndClosing"/>.</summary>
    /// <returns>False while lines are on their way to the side lane's builders.</returns>
    public bool TryBeginClosing(SideLane side)
    {
        lock (_gate)
        {
            if (side.Users > 0) return false;
            _closing = side;
            _open.Lower();
            return true;
        }
    }

    /// <summary>Ends the closing of a side lane, and lets the lines that were held back continue. Only the first call
    /// after <see cref="TryBeginClosing"/> has an effect.</summary>
    /// <param name="isEmpty">True if all lines of the side lane are settled, so that its streams return to the shared
    /// lane.</param>
    public void EndClosing(bool isEmpty)
    {
        lock (_gate)
        {
            if (isEmpty && _closing is not null)
            {
                foreach (var stream in _closing.Streams)
                {
                    _assigned.Remove(stream.Labels);
                    node.Positions.Forget(CreatePosition(stream, _closing).Source);
                }

                _sides.Remove(_closing);
                _isForgetting = true;
            }

            _closing = null;
            _open.Raise();
        }
    }

    /// <summary>Allows streams to be assigned to side lanes again. Call it after the stored records of a closed side
    /// lane have been deleted.</summary>
    public void NoteForgotten()
    {
        lock (_gate) _isForgetting = false;
    }

    /// <summary>Retires this object if the tenant has no side lane, and has had no lines since the last call.</summary>
    public bool TryRetire()
    {
        lock (_gate)
        {
            _isRetired = !_wasUsed && _sides.Count == 0;
            _wasUsed = false;
            return _isRetired;
        }
    }

    /// <param name="lanes">Side lanes of one endpoint.</param>
    /// <returns>One element for each side lane that has a backlog.</returns>
    public List<Storm> Observe(List<LaneStatus> lanes, EndpointCondition condition)
    {
        var endpoint = lanes[0].Lane.Endpoint;
        var bytesMin = node.GetThreshold(destination);
        var now = node.Now;
        var storms = new List<Storm>();
        lock (_gate)
        {
            LabelSet[] quiet = [.. _quiet];
            foreach (var side in _sides)
            {
                var parts = lanes.FindAll(lane => lane.Lane.Side == side.Number && lane.BacklogBytes > 0);
                if (parts.Count == 0) continue;
                var backlogBytes = parts.Sum(part => part.BacklogBytes);
                side.Growth.Observe(endpoint, condition, backlogBytes, bytesMin);
                storms.Add(new Storm(
                    side.Service, side.Streams[0].Source,
                    [.. side.Streams.Where(one => one.Service == side.Service).Select(one => one.Labels)], quiet,
                    backlogBytes, parts.Sum(part => part.EarlyBytesPerSecond ?? part.BytesPerSecond))
                {
                    IsRise = side.Growth.IsStorm(endpoint, bytesMin, now),
                    InputBytesPerSecond = side.Growth.MeasureInput(now),
                });
            }
        }

        return storms;
    }

    // The methods below require the lock.

    private bool MayAssign => _assigned.Count < StreamsMax && !_isForgetting;

    private SideLane? FindSide(int number) => _sides.Find(side => side.Number == number);

    private void Review(ByteGate intake)
    {
        // With nothing in flight, cap the uncommitted bytes: they may include dropped lines that are never stored.
        if (intake.Bytes == 0 && node.IsAllStored) _unstoredBytes = Math.Min(_unstoredBytes, _threshold / HeavyPart);
        _threshold = node.GetThreshold(destination);
        _waitingBytes = node.Lanes.MeasureShared(destination, tenant) + _unstoredBytes + _newBytes;
        _newBytes = 0;
        if (_waitingBytes < _threshold / HeavyPart) _meter.Clear();
        _meter.Decay(MeteredThresholds * _threshold);
        while (_waitingBytes >= _threshold && MayAssign)
        {
            // Require four times as many bytes if no side lane is free, because the stream must then share one.
            var heavy = _meter.FindHeavy(_sides.Count < PartitionNumber.SidesMax ? _threshold / HeavyPart : _threshold);
            if (heavy.Count == 0) return;
            var side = ChooseSide(heavy);
            foreach (var stream in heavy.Take(StreamsMax - _assigned.Count)) Assign(stream, side);
        }
    }

    private SideLane ChooseSide(List<MeteredStream> heavy)
    {
        var service = heavy[0].Service;
        if (FindSpreading(service) is { } spreading) return spreading;
        if (_sides.Count == PartitionNumber.SidesMax) return _sides.MinBy(side => side.Bytes)!;

        var number = 1;
        while (_sides.Exists(side => side.Number == number)) number++;
        var isForMany = heavy.Count > 1 || _sides.Count(side => side.Service == service) >= SingleLanesMax;
        return new SideLane(number, BeginGrowth(service)) { GrownAt = isForMany ? node.Time.GetTimestamp() : null };
    }

    private BacklogGrowth BeginGrowth(string service) =>
        new(service, node.Now, _rates.GetValueOrDefault(service)?.BytesPerSecond);

    private SideLane? FindSpreading(string service) => _sides.Find(side =>
        side.Service == service && side.GrownAt is { } at && node.Time.GetElapsedTime(at) < SpreadTime);

    private bool TryJoin(MeteredStream stream)
    {
        var side = FindSpreading(stream.Service);
        if (side is null || !MayAssign) return false;
        Assign(stream, side);
        return true;
    }

    private void Assign(MeteredStream stream, SideLane side)
    {
        Add(stream, side);
        _meter.Remove(stream.Labels);
        _quiet.Remove(stream.Labels);
        if (side.GrownAt is not null) side.GrownAt = node.Time.GetTimestamp();

        // Store the assignment as a position. It is committed no later than the stream's first fragment in the side
        // lane.
        node.Positions.Begin(CreatePosition(stream, side)).Release();
    }

    private void Add(MeteredStream stream, SideLane side)
    {
        if (side.Streams.Count == 0) _sides.Add(side);
        side.Streams.Add(stream);
        _assigned[stream.Labels] = side;
    }

    private SourcePosition CreatePosition(MeteredStream stream, SideLane side) =>
        new SideLaneRecord(destination, tenant, side.Number, stream).ToPosition();
}

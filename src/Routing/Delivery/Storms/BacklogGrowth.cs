namespace Weir.Routing.Delivery.Storms;

internal enum EndpointCondition
{
    /// <summary>No push of this backlog has been answered yet.</summary>
    Unknown,

    /// <summary>It accepts or throttles pushes.</summary>
    Working,

    /// <summary>It fails, or its lane is paused.</summary>
    Stopped,
}

/// <summary>What a side lane has received since it last kept up. It tells a storm from an outage or a first read, which
/// also cause backlogs. Times are as in <see cref="StreamInput.At"/>. Not thread-safe.</summary>
/// <param name="earlierRate">Of the service before that, in bytes of lines a second; null if unknown.</param>
/// <param name="isRestored">The backlog began before the node started.</param>
/// <seealso href="docs/decisions/0088-side-lanes.md"/>
internal sealed class BacklogGrowth(string service, double beganAt, double? earlierRate, bool isRestored = false)
{
    private const int RiseFactor = 4;

    // With the factor, a service may bring a minute of its usual lines at once.
    private const double BurstSeconds = 15;
    private const double InputSeconds = 10;

    private readonly Dictionary<string, long> _outageBytes = []; // by endpoint: the backlog at its last failure
    private readonly HashSet<string> _outrun = [];
    private long _newBytes;
    private long _oldBytes;
    private long _storedLineBytes;
    private long _storedBytes;
    private Mark _earlier = new(beganAt, 0);
    private Mark _later = new(beganAt, 0);

    public double BeganAt { get; } = beganAt;

    public double OldLinesAt { get; private set; } = double.NegativeInfinity;

    public void Add(in StreamInput input)
    {
        if (input.IsOld)
        {
            _oldBytes += input.Bytes;
            OldLinesAt = input.At;
        }
        else if (input.Service == service) _newBytes += input.Bytes;
    }

    public void NoteStored(long lineBytes, long compressedBytes, double now)
    {
        Advance(now);
        _storedLineBytes += lineBytes;
        _storedBytes += compressedBytes;
    }

    /// <summary>Compressed bytes a second over the last 10 to 20 seconds.</summary>
    public double MeasureInput(double now)
    {
        Advance(now);
        return (_storedBytes - _earlier.StoredBytes) / Math.Max(now - _earlier.At, 1);
    }

    /// <summary>Takes a sample of the backlog for one endpoint.</summary>
    /// <param name="backlogBytes">Compressed.</param>
    /// <param name="bytesMin">The least excess that is a storm, in bytes of lines.</param>
    public void Observe(string endpoint, EndpointCondition condition, long backlogBytes, long bytesMin)
    {
        if (condition == EndpointCondition.Stopped)
        {
            _outageBytes[endpoint] = backlogBytes;
            _outrun.Remove(endpoint); // an endpoint that hangs seems to work until the first timeout
        }

        _outageBytes.TryAdd(endpoint, isRestored ? backlogBytes : 0);
        if (condition != EndpointCondition.Working || _storedBytes == 0 || _newBytes < bytesMin) return;

        // New lines outrun the endpoint if outages and old lines explain less than half of the backlog.
        var expansion = (double)_storedLineBytes / _storedBytes;
        var explained = _outageBytes[endpoint] * expansion + _oldBytes;
        if (backlogBytes * expansion >= 2 * explained + bytesMin) _outrun.Add(endpoint);
    }

    /// <summary>The rate is the average of the whole backlog, so a source that was blocked may catch up.</summary>
    public bool IsStorm(string endpoint, long bytesMin, double now) => _outrun.Contains(endpoint)
        || _newBytes >= bytesMin + RiseFactor * earlierRate * (now - BeganAt + BurstSeconds);

    private void Advance(double now)
    {
        if (now - _later.At < InputSeconds) return;
        _earlier = _later;
        _later = new Mark(now, _storedBytes);
    }

    private readonly record struct Mark(double At, long StoredBytes);
}

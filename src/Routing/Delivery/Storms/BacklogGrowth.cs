namespace Weir.Routing.Delivery.Storms;

internal enum EndpointCondition
{
    /// <summary>No push of this backlog has been answered yet.</summary>
    Unknown,

    /// <summary>The endpoint accepts or throttles pushes.</summary>
    Working,

    /// <summary>The endpoint fails, or its lane is paused.</summary>
    Stopped,
}

/// <summary>Measures the input of a side lane since it last kept up. That distinguishes a storm from an outage and from
/// reading old lines, which also cause backlogs. Times are as in <see cref="StreamInput.At"/>. Not
/// thread-safe.</summary>
/// <param name="earlierRate">The service's rate before the backlog began, in bytes of lines per second; null if it is
/// unknown.</param>
/// <param name="isRestored">The backlog began before the node started.</param>
/// <seealso href="docs/decisions/0088-side-lanes.md"/>
internal sealed class BacklogGrowth(string service, double beganAt, double? earlierRate, bool isRestored = false)
{
    private const int RiseFactor = 4;

    // Seconds of extra input that are allowed on top of the backlog's age. Times RiseFactor, this lets a service write
    // a minute of its usual lines at once without counting as a storm.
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

    /// <summary>Returns the input in compressed bytes per second, over the last 10 to 20 seconds.</summary>
    public double MeasureInput(double now)
    {
        Advance(now);
        return (_storedBytes - _earlier.StoredBytes) / Math.Max(now - _earlier.At, 1);
    }

    /// <summary>Takes a sample of the backlog for one endpoint.</summary>
    /// <param name="backlogBytes">The compressed size of the backlog.</param>
    /// <param name="bytesMin">The smallest excess that counts as a storm, in bytes of lines.</param>
    public void Observe(string endpoint, EndpointCondition condition, long backlogBytes, long bytesMin)
    {
        if (condition == EndpointCondition.Stopped)
        {
            _outageBytes[endpoint] = backlogBytes;
            _outrun.Remove(endpoint); // take back the verdict: a hung endpoint seems to work until it times out
        }

        _outageBytes.TryAdd(endpoint, isRestored ? backlogBytes : 0);
        if (condition != EndpointCondition.Working || _storedBytes == 0 || _newBytes < bytesMin) return;

        // New lines outrun the endpoint if outages and old lines explain less than half of the backlog.
        var expansion = (double)_storedLineBytes / _storedBytes;
        var explained = _outageBytes[endpoint] * expansion + _oldBytes;
        if (backlogBytes * expansion >= 2 * explained + bytesMin) _outrun.Add(endpoint);
    }

    /// <summary>Whether the input outruns the endpoint, or is far above the earlier rate. It is averaged over the whole
    /// backlog, so that a source that was blocked may catch up.</summary>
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

using Weir.Routing.Delivery.Pushing.Answers;

namespace Weir.Routing.Delivery.Pushing.Searching;

/// <summary>Remembers which streams an endpoint has rejected for a lane, and limits the requests for finding more. A
/// sender of an invalid stream or series keeps sending it, so it should not be searched for each time.</summary>
/// <remarks>It only saves requests and adds checks, so it is not stored across restarts.</remarks>
internal class RefusalMemory(TimeProvider time)
{
    /// <summary>The most search steps in each <see cref="Period"/>, each of one or two requests. A part that is still
    /// unresolved then becomes a dead letter as a whole, so that the lane does not fall behind.</summary>
    private const int StepsMax = 64;

    private const int StreamsMax = 10_000;

    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    /// <summary>How long after a stream's rejection the same response is expected again.</summary>
    private static readonly TimeSpan ExpectedFor = TimeSpan.FromMinutes(5);

    /// <summary>How long the stream limit is expected again. It covers the five minutes between two retries of dead
    /// letters, and the streams that follow a successful one.</summary>
    private static readonly TimeSpan LimitExpectedFor = TimeSpan.FromMinutes(6);

    /// <summary>How long an accepted stream counts as active: half of the time after which Loki forgets an idle stream
    /// by default.</summary>
    private static readonly TimeSpan ActiveFor = TimeSpan.FromMinutes(15);

    private readonly HashSet<string> _refused = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _activeAt = new(StringComparer.Ordinal);
    private long _countedSince = time.GetTimestamp();
    private int _steps;
    private (Settlement Answer, long At)? _limit;
    private long _refusedAt;

    public TimeProvider Time => time;

    /// <summary>Whether the next push is likely to contain streams that the endpoint rejects.</summary>
    public bool HasRecentRefusals => _refused.Count > 0 && time.GetElapsedTime(_refusedAt) < ExpectedFor;

    /// <summary>The recent response that reported the tenant's stream limit; null if there is none.</summary>
    public Settlement? StreamLimit
    {
        get
        {
            if (_limit is not { } limit) return null;
            if (time.GetElapsedTime(limit.At) < LimitExpectedFor) return limit.Answer;
            _limit = null;
            _activeAt.Clear();
            return null;
        }
    }

    public bool HasSteps
    {
        get
        {
            if (time.GetElapsedTime(_countedSince) >= Period) (_steps, _countedSince) = (0, time.GetTimestamp());
            return _steps < StepsMax;
        }
    }

    public bool TryStep()
    {
        if (!HasSteps) return false;
        _steps++;
        return true;
    }

    public bool WasRefused(string stream) => _refused.Contains(stream);

    public void NoteRefused(string stream)
    {
        if (_refused.Count >= StreamsMax) _refused.Clear();
        _refused.Add(stream);
        _refusedAt = time.GetTimestamp();
        _activeAt.Remove(stream);
    }

    public void ForgetRefused(string stream) => _refused.Remove(stream);

    /// <summary>Whether the endpoint already has the stream, so that the stream limit does not apply to it.</summary>
    public bool IsActive(string stream) =>
        _activeAt.TryGetValue(stream, out var at) && time.GetElapsedTime(at) < ActiveFor;

    public void NoteActive(string stream)
    {
        if (_activeAt.Count >= StreamsMax && !_activeAt.ContainsKey(stream)) _activeAt.Clear();
        _activeAt[stream] = time.GetTimestamp();
        _refused.Remove(stream);
    }

    public void NoteStreamLimit(in Settlement answer) => _limit = (answer, time.GetTimestamp());
}

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The trend of a lane whose backlog is old; higher values are worse. Messages between nodes carry the numeric
/// values.</summary>
internal enum LagTrend
{
    /// <summary>The data is recent, or there is no verdict yet.</summary>
    None = 0,

    /// <summary>The backlog shrinks and has not been a problem, as when Weir reads large existing files for the first
    /// time.</summary>
    CatchingUp = 1,

    /// <summary>The backlog shrinks, after the lane was <see cref="Behind"/>.</summary>
    Recovering = 2,

    /// <summary>The backlog does not shrink, or too slowly.</summary>
    Behind = 3,
}

/// <summary>Judges a lane by the age of its oldest data and by its progress. Not thread-safe.</summary>
internal sealed class LagTracker(TimeProvider time)
{
    /// <summary>From this age, data is late if pushes fail or are throttled.</summary>
    public static readonly TimeSpan TroubledLagMax = TimeSpan.FromMinutes(1);

    /// <summary>From this age, data is late although all pushes succeed.</summary>
    public static readonly TimeSpan LagMax = TimeSpan.FromMinutes(5);

    /// <summary>The lag below which a lane has recovered. It is less than <see cref="TroubledLagMax"/>, so that a lag
    /// of about a minute does not flap.</summary>
    private static readonly TimeSpan RecoveredLag = TimeSpan.FromSeconds(45);

    /// <summary>A backlog that needs longer than this at its current rate is not catching up.</summary>
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromHours(1);

    /// <summary>The longest time without a finished push that still counts as progress. Also how long a lane must catch
    /// up before it counts as recovering.</summary>
    private static readonly TimeSpan Steady = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan SampleEvery = TimeSpan.FromSeconds(10);

    private readonly List<Sample> _samples = []; // covers at most the last LagMax, oldest first
    private long _finishedAt = time.GetTimestamp();
    private long _behindAt;

    public LagTrend Trend { get; private set; }

    public bool IsSampleDue => _samples.Count == 0 || time.GetElapsedTime(_samples[^1].At) >= SampleEvery;

    public void NoteFinishedPush() => _finishedAt = time.GetTimestamp();

    public void Reset()
    {
        _samples.Clear();
        Trend = LagTrend.None;
    }

    /// <param name="isTroubled">Whether pushes have recently failed or been throttled.</param>
    public void Update(long backlogBytes, TimeSpan lag, bool isTroubled)
    {
        if (IsSampleDue) _samples.Add(new Sample(time.GetTimestamp(), backlogBytes));
        // Compare with the backlog of half the lag ago. That evens out bursts, and skips the initial growth when Weir
        // reads large existing files for the first time.
        var window = lag / 2 < LagMax ? lag / 2 : LagMax;
        while (_samples.Count > 1 && time.GetElapsedTime(_samples[1].At) >= window) _samples.RemoveAt(0);

        var wasReported = Trend >= LagTrend.Recovering;
        var observed = time.GetElapsedTime(_samples[0].At);
        if (lag < (wasReported ? RecoveredLag : TroubledLagMax) || observed < 2 * SampleEvery) Trend = LagTrend.None;
        else if (IsCatchingUp(backlogBytes, observed))
        {
            if (!wasReported) Trend = LagTrend.CatchingUp;
            else if (time.GetElapsedTime(_behindAt) >= Steady) Trend = LagTrend.Recovering;
        }
        else if (wasReported || isTroubled || lag >= LagMax)
        {
            Trend = LagTrend.Behind;
            _behindAt = time.GetTimestamp();
        }
        else Trend = LagTrend.None;
    }

    private bool IsCatchingUp(long backlogBytes, TimeSpan observed) => time.GetElapsedTime(_finishedAt) < Steady
        && (_samples[0].BacklogBytes - backlogBytes) * (CatchUpMax / observed) >= backlogBytes;

    private sealed record Sample(long At, long BacklogBytes);
}

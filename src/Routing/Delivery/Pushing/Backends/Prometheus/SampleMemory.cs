using System.IO.Hashing;
using System.Runtime.InteropServices;
using Weir.Routing.Delivery.Pushing.Searching;

namespace Weir.Routing.Delivery.Pushing.Backends.Prometheus;

/// <summary>What a lane has learned about a remote write endpoint that rolls rejected requests back.</summary>
/// <remarks>This knowledge only decides which samples share a request. The endpoint still decides whether they are
/// accepted.</remarks>
internal sealed class SampleMemory(TimeProvider time) : RefusalMemory(time)
{
    /// <summary>The most series that are tracked. They use about 4 MiB, and only while samples are being
    /// rejected.</summary>
    private const int SeriesMax = 100_000;

    private static readonly TimeSpan TrackedFor = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    /// <summary>The time in each <see cref="Period"/> that searches may spend on requests after they have used up the
    /// lane's usual number of search steps. The faster the endpoint, the more requests fit into it.</summary>
    private static readonly TimeSpan ExtraTimeMax = TimeSpan.FromSeconds(20);

    /// <summary>The minimum time that is charged for an extra search step, which limits them to 1,000 a
    /// minute.</summary>
    private static readonly TimeSpan StepTimeMin = TimeSpan.FromMilliseconds(20);

    private Dictionary<long, long>? _newest; // timestamps by the hash of their series
    private long _rejectedAt;
    private long _periodStart = time.GetTimestamp();
    private TimeSpan _extraTime;

    public ResendBudget Resends { get; } = new();

    /// <summary>Whether the current push has got a 500 that individual series may have caused.</summary>
    public bool MayHaveFailedSomeSeries { get; set; }

    /// <summary>The newest timestamp that the last search for the age limit found too old.</summary>
    public long TooOldUntil { get; set; } = long.MinValue;

    /// <summary>Whether the newest stored timestamp of each series is tracked.</summary>
    public bool IsTracking => _newest is not null;

    /// <summary>Hashes a series. The result is the same in every process.</summary>
    public static long Hash(string series) => (long)XxHash3.HashToUInt64(MemoryMarshal.AsBytes(series.AsSpan()));

    public void NoteRejection()
    {
        _newest ??= [];
        _rejectedAt = Time.GetTimestamp();
    }

    public void ForgetExpired()
    {
        if (Time.GetElapsedTime(_rejectedAt) >= TrackedFor) _newest = null;
    }

    /// <returns><see cref="long.MinValue"/> for an unknown series.</returns>
    public long GetNewest(string series) =>
        _newest is not null && _newest.TryGetValue(Hash(series), out var newest) ? newest : long.MinValue;

    public void NoteStored(string series, long timestamp)
    {
        if (_newest is null) return;
        var key = Hash(series);
        if (_newest.TryGetValue(key, out var newest) ? timestamp > newest : _newest.Count < SeriesMax)
            _newest[key] = timestamp;
    }

    /// <summary>Charges a search step of two requests to this minute's extra time. Returns false if that time is used
    /// up.</summary>
    public bool TryExtraStep(TimeSpan requestTime)
    {
        if (Time.GetElapsedTime(_periodStart) >= Period)
        {
            _periodStart = Time.GetTimestamp();
            _extraTime = TimeSpan.Zero;
        }

        if (_extraTime >= ExtraTimeMax) return false;
        _extraTime += 2 * requestTime > StepTimeMin ? 2 * requestTime : StepTimeMin;
        return true;
    }
}

namespace Weir.Routing.Delivery.Storms;

/// <summary>The lines of one stream in a batch.</summary>
/// <param name="IsOld">Whether the lines were written well before they were read, as when Weir reads an existing file
/// for the first time.</param>
/// <param name="At">Seconds since the node started.</param>
internal readonly record struct StreamInput(string Service, long Bytes, bool IsOld, double At);

/// <summary>The rate at which a service has written over about the last hour. Times are as in
/// <see cref="StreamInput.At"/>. Not thread-safe.</summary>
internal sealed class ServiceRate(double firstAt)
{
    public const double MemorySeconds = 3600;

    // The length of one measuring interval. The current one is left out of the rate, so that the start of a storm
    // hardly raises the rate that it is compared with.
    private const double IntervalSeconds = 5;
    private const double KnownAfterSeconds = 10;

    private double _bytes;
    private double _seconds;
    private long _openBytes;
    private bool _hasOld;

    /// <summary>When the current measuring interval began.</summary>
    public double OpenedAt { get; private set; } = firstAt;

    /// <summary>The average rate; null until it has been measured for 10 seconds.</summary>
    public double? BytesPerSecond => _seconds < KnownAfterSeconds ? null : _bytes / _seconds;

    /// <summary>The recent bytes of both old and new lines. The value decays while the tenant has no backlog.</summary>
    public long RecentBytes { get; set; }

    public void Add(in StreamInput input)
    {
        var elapsed = input.At - OpenedAt;
        if (elapsed >= IntervalSeconds)
        {
            // Skip an interval with old lines: the new ones then wait at the source, so their rate cannot be measured.
            if (!_hasOld)
            {
                var weight = Math.Exp(-elapsed / MemorySeconds);
                _bytes = _bytes * weight + _openBytes;
                _seconds = _seconds * weight + elapsed;
            }

            OpenedAt = input.At;
            _openBytes = 0;
            _hasOld = false;
        }

        _openBytes += input.Bytes;
        _hasOld |= input.IsOld;
        RecentBytes += input.Bytes;
    }
}

using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Sending;

/// <summary>Shrinks a lane's requests after timeouts, and grows them again. On a slow uplink, a request of the
/// configured size would time out forever. Sizes are uncompressed bytes.</summary>
/// <param name="timeout">The endpoint's request timeout.</param>
internal sealed class RequestSizeLimit(TimeSpan timeout)
{
    /// <summary>The smallest limit. Such a request takes under 10 s at 16 kbit/s, even if it does not
    /// compress.</summary>
    private const int BytesMin = 16 * 1024;

    /// <summary>A limit that has grown to this is lifted.</summary>
    private const int BytesMax = 4 * 1024 * 1024;

    /// <summary>The consecutive timeouts after which the size is limited. A single timeout is usually a transient
    /// problem of the server or the network.</summary>
    private const int TimeoutsBeforeLimit = 2;

    /// <summary>The part of the timeout that a request should take.</summary>
    private const double TargetShare = 0.3;

    /// <summary>The minimum growth after each response, because a server can be equally slow for every size.</summary>
    private const double GrowthMin = 1.1;

    private int _timeouts; // consecutive timeouts

    public int Bytes { get; private set; } = int.MaxValue;

    private bool IsLimited => Bytes != int.MaxValue;

    public void Note(in PushAnswer answer, int bytes, TimeSpan elapsed)
    {
        // A proxy answers 408 when a body arrives too slowly for it.
        var hasTimedOut = answer.Status == 408
            || (answer.Outcome == PushOutcome.Unknown && answer.Failure == EndpointFaults.Timeout);
        if (hasTimedOut) Shrink(bytes);
        else if (answer.Status is > 0 and < 500) Grow(bytes, elapsed);
    }

    private void Shrink(int bytes)
    {
        var isRepeated = ++_timeouts >= TimeoutsBeforeLimit;
        if (!isRepeated && !IsLimited) return;
        Bytes = Math.Clamp(bytes / (isRepeated ? 3 : 2), BytesMin, Bytes);
    }

    private void Grow(int bytes, TimeSpan elapsed)
    {
        _timeouts = 0;
        if (!IsLimited) return;
        var fitting = bytes * TargetShare * timeout.Ticks / Math.Max(elapsed.Ticks, 1);
        var grown = Math.Clamp(fitting, Bytes * GrowthMin, Bytes * 2.0);
        Bytes = grown < BytesMax ? (int)grown : int.MaxValue;
    }
}

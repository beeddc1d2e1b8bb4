using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>How far a lane has sent its samples. Endpoints on one server share one series of the gauge for the newest
/// sent timestamp. So each lane keeps its own value here, and <see cref="RemoteWriteGauges"/> combines the values into
/// that series.</summary>
internal sealed class SentProgress(Metric series)
{
    public Metric Series { get; } = series;

    /// <summary>The timestamp of the newest sample that the endpoint has accepted.</summary>
    public double Seconds { get; set; } = series.Value;
}

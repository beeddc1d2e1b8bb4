using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>How far a lane has sent its samples. Endpoints on one server share a series, so the lane keeps its own
/// value, and <see cref="RemoteWriteGauges"/> sets the series.</summary>
internal sealed class SentProgress(Metric series)
{
    public Metric Series { get; } = series;

    /// <summary>The timestamp of the newest sample that the endpoint has accepted.</summary>
    public double Seconds { get; set; } = series.Value;
}

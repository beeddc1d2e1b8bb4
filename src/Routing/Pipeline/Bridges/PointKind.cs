namespace Weir.Routing.Pipeline.Bridges;

/// <summary>The type of an OTLP metric, numbered as the field of <c>Metric</c> that holds its points.</summary>
internal enum PointKind
{
    None = 0,
    Gauge = 5,
    Sum = 7,
    Histogram = 9,
    ExponentialHistogram = 10,
    Summary = 11,
}

namespace Weir.Protocol.Batches;

/// <summary>Label names that have a special meaning in Prometheus.</summary>
public static class SeriesLabels
{
    /// <summary>The metric's name.</summary>
    public const string Name = "__name__";
}

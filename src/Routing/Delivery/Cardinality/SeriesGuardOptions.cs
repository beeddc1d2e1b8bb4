using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>What happens to new series at the limit.</summary>
public enum SeriesGuardAction
{
    /// <summary>Their samples are dropped and counted.</summary>
    Drop,

    /// <summary>The new series are sent, and reported as a problem.</summary>
    Warn,
}

/// <summary><c>series_guard</c> limits the number of active series.</summary>
/// <seealso href="docs/reference/components/prometheus.remote_write.md"/>
public sealed record SeriesGuardOptions
{
    /// <summary>Maximum number of active series per tenant on this node. A series is active until 20 minutes after its
    /// last sample.</summary>
    [Argument("max_series")]
    [Range(Min = "1", Max = "10000000")]
    public int SeriesMax { get; init; } = 50_000;

    /// <summary>Action for new series at the limit: drop their samples, or send them and only report a
    /// problem.</summary>
    [Argument("action")]
    public SeriesGuardAction Action { get; init; } = SeriesGuardAction.Drop;
}

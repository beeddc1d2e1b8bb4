using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.RabbitMq;

/// <summary>The <c>cluster</c> block as a part of the graph: in force from the start of the node, it only tells when it
/// was changed since.</summary>
/// <param name="atStart">The block then; null where nothing was started with it.</param>
internal sealed class ClusterSetting(IComponentHost host, ClusterBlockOptions? atStart)
    : Component<ClusterBlockOptions>(host)
{
    protected override ValueTask ApplyAsync(ClusterBlockOptions options, CancellationToken cancel)
    {
        if (atStart is null || OptionEquality.AreEqual(options, atStart)) Host.Report(HealthState.Healthy, "in effect");
        else Host.Report([ConfigurationFaults.NeedsRestart.Create()]);
        return ValueTask.CompletedTask;
    }
}

using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>The <c>cluster</c> block as a component of the graph. The block is applied when the node starts, so this
/// only reports that a later change needs a restart.</summary>
/// <param name="atStart">The block with which the node started, or the defaults if its configuration had none. Null in
/// a test run.</param>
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

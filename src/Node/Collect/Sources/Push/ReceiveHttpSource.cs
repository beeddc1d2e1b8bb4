using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary><c>prometheus.receive_http</c>: receives samples by remote write, and responds once they are in the
/// spool.</summary>
internal sealed class ReceiveHttpSource(IComponentHost host, ISourcePositions positions)
    : PushSource<ReceiveHttpOptions>(
        host, positions, ApiMetrics.OfSamples(host.Events.Metrics, host.Id), "samples")
{
    private readonly PushedSeries _series = new(host);

    protected override IPushTarget OpenTarget() => new SamplesTarget(() => Arguments.ForwardTo);

    protected override PushRoutes MakeRoutes(PushIntake intake, PushAccess access) =>
        new SamplesRoutes(Host, intake, Budget, Metrics, access, () => Arguments, _series);
}

using Weir.Node.Collect.Sources.Push;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Firehose;

/// <summary><c>loki.source.awsfirehose</c>: receives records from delivery streams, and responds once they are in the
/// spool.</summary>
internal sealed class FirehoseSource(IComponentHost host, ISourcePositions positions)
    : PushSource<FirehoseSourceOptions>(
        host, positions, ApiMetrics.OfFirehose(host.Events.Metrics, host.Id), "lines for any tenant")
{
    private readonly FirehoseMetrics _records = new(host.Events, host.Id);

    protected override IPushTarget OpenTarget() => new LinesTarget(() => Arguments.ForwardTo, Host);

    protected override PushRoutes MakeRoutes(PushIntake intake, PushAccess access) =>
        new FirehoseRoutes(Host, intake, Budget, Metrics, access, () => Arguments, _records);
}

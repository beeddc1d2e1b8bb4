using Weir.Node.Collect.Sources.Push;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Heroku;

/// <summary><c>loki.source.heroku</c>: receives lines from Heroku's log drains, and responds once they are in the
/// spool.</summary>
internal sealed class HerokuSource(IComponentHost host, ISourcePositions positions)
    : PushSource<HerokuSourceOptions>(
        host, positions, ApiMetrics.OfHeroku(host.Events.Metrics, host.Id), "lines for any tenant")
{
    protected override IPushTarget OpenTarget() => new LinesTarget(() => Arguments.ForwardTo, Host);

    protected override PushRoutes MakeRoutes(PushIntake intake, PushAccess access) =>
        new DrainRoutes(Host, intake, Budget, Metrics, access, () => Arguments);
}

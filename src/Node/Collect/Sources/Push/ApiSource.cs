using System.Net;
using System.Net.Sockets;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary><c>loki.source.api</c>: receives pushes as Loki does, and responds once they are in the spool.</summary>
/// <param name="owed">Returns the tenants for which the node still has undelivered data. Null means that there are
/// none.</param>
internal sealed class ApiSource(
    IComponentHost host, ISourcePositions positions, Func<IReadOnlySet<string>>? owed = null)
    : PushSource<ApiSourceOptions>(
        host, positions, ApiMetrics.OfLines(host.Events.Metrics, host.Id), "lines for any tenant")
{
    private readonly ActiveTenants _tenants = new(host.Time, owed ?? (static () => new HashSet<string>()));

    protected override IPushTarget OpenTarget() => new LinesTarget(() => Arguments.ForwardTo, Host);

    protected override PushRoutes MakeRoutes(PushIntake intake, PushAccess access) =>
        new LinesRoutes(Host, intake, Budget, _tenants, Metrics, access, () => Arguments);
}

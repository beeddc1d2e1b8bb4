using System.Net;
using System.Net.Sockets;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources.Push;

/// <summary><c>loki.source.api</c>: takes pushes as Loki does, and answers when the spool has them.</summary>
/// <param name="owed">Tenants for which the node still holds something; null: none.</param>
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

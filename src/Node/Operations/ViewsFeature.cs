using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.Operations.Page;
using Weir.Node.Operations.Top;
using Weir.Node.Platform.Http.Server;

namespace Weir.Node.Operations;

/// <summary>The whole cluster at a glance: in a browser, and in a terminal.</summary>
internal sealed class ViewsFeature : Feature
{
    public override IEnumerable<Command> CreateCommands() => [TopCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateRoutes(AdminContext node) => [new PageRoutes()];
}

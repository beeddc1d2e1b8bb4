using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.Operations.Page;
using Weir.Node.Operations.Top;
using Weir.Node.Platform.Http.Server;

namespace Weir.Node.Operations;

/// <summary>Registers the two views of the whole cluster: the web UI and <c>weir top</c>.</summary>
internal sealed class ViewsFeature : Feature
{
    public override IEnumerable<Command> CreateCommands() => [TopCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateRoutes(AdminContext node) => [new PageRoutes()];
}

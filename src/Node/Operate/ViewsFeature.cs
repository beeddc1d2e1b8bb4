using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.Operate.Page;
using Weir.Node.Operate.Top;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Operate;

/// <summary>Registers the two views of the whole cluster: the web UI and <c>weir top</c>.</summary>
internal sealed class ViewsFeature : Feature
{
    public override IEnumerable<Command> CreateCommands() => [TopCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateRoutes(AdminContext node) => [new PageRoutes()];
}

using System.CommandLine;
using Weir.Node.Application.Switching.Finishing;
using Weir.Node.Application.Switching.Promtail;
using Weir.Node.Application.Switching.Shadow;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Switching;

/// <summary>Registers the commands and routes for migrating from Promtail and Alloy to Weir, and back.</summary>
internal static class MigrationFeature
{
    public static IEnumerable<Command> CreateCommands() =>
    [
        ConvertCommand.Create(), ShadowCommand.Create(), PositionsCommand.Create(),
        TakeoverCommand.CreateTakeover(TakeoverFinish.RunAsync), TakeoverCommand.CreateGiveback(),
    ];

    public static IEnumerable<IAdminRoutes> CreateRoutes(
        ConfigurationReader reader, ConfigurationState state, Func<IReadOnlyList<ComponentState>> running) =>
        reader.IsPromtail ? [new PromtailRoutes(running, () => state.Masked)] : [];
}

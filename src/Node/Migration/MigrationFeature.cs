using System.CommandLine;
using Weir.Node.Configuration;
using Weir.Node.Migration.Finishing;
using Weir.Node.Migration.Promtail;
using Weir.Node.Migration.Shadow;
using Weir.Node.Migration.Takeover;
using Weir.Node.Platform.Http.Server;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Migration;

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

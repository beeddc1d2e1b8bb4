using System.CommandLine;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Tests.OperatingSystem.Http.Server;

namespace Weir.Node.Tests.Operate.Requests;

/// <summary>The advice on where to change a setting of a node without a configuration file.</summary>
[Trait("Kind", "Wording")]
public sealed class BuiltInHintTests : OperatorTrial
{
    [Theory]
    [InlineData("http://loki:3100/loki/api/v1/push", true)]
    [InlineData(null, false)]
    public async Task It_names_the_variables_only_if_they_set_the_endpoint(string? url, bool areNamed)
    {
        var export = BuiltInConfiguration.ComposeExport(
            name => name == WeirVariables.LokiUrl ? url : null, exists: _ => false,
            store: new Uri("http://127.0.0.1:12345/loki/api/v1/push"), needsToken: false);
        await using var node = await AdminRig.StartAsync(new Exporting(export));

        await InvokeAsync([CreateCommand()], ["hint", "--addr", node.Address.Authority]);

        Assert.Contains("config.alloy", $"{Errors}");
        Assert.Equal(areNamed, $"{Errors}".Contains(WeirVariables.LokiUrl));
    }

    private static Command CreateCommand()
    {
        var (command, options) = (new Command("hint"), new AdminClient.Options());
        options.AddTo(command);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            await BuiltInHint.PrintAsync(client, token);
            return 0;
        }, cancel));
        return command;
    }

    private sealed class Exporting(string export) : IAdminRoutes
    {
        public void Map(IEndpointRouteBuilder routes) => routes.MapGet(
            "/api/v1/configuration", context => AdminServer.JsonAsync(context, new BuiltInAnswer(export)));
    }
}

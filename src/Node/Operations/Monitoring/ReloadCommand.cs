using System.CommandLine;
using Weir.Node.Operations.Requests;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Platform.LocalService;
using Weir.Node.Terminal;

namespace Weir.Node.Operations.Monitoring;

/// <summary><c>weir reload</c> makes a node reload its configuration, and prints any errors.</summary>
internal static class ReloadCommand
{
    public static Command Create()
    {
        var options = new AdminClient.Options();
        var command = new Command("reload", "Reload a running node's configuration.");
        options.AddTo(command);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var (isDone, text) = await client.PostTextAsync(ProbePaths.Reload, token);
            var output = isDone ? client.Output : client.Errors;
            foreach (var line in text.Split('\n')) output.WriteLine(Readable.Line(line));
            await PrintIdleSettingsAsync(options.HasAddress(parsed), client);
            return isDone ? ExitCodes.Done : ExitCodes.Failed;
        }, cancel));
        return command;
    }

    /// <summary>If the node is the local service, names the variables that the reload has not applied.</summary>
    private static async Task PrintIdleSettingsAsync(bool hasAddress, AdminClient client)
    {
        var found = await ServiceFinder.FindAsync(hasAddress ? client.Address : null);
        if (found?.Unit.Phase != ServicePhase.Running) return;
        var environment = await UnitEnvironment.ReadAsync(found.Unit);
        foreach (var setting in environment.FindIdleSettings(isAlone: found.Others.Count == 0))
            client.Errors.WriteLine(Readable.Line($"weir: warning: {setting.Cause}: {setting.Remedy}"));
    }
}

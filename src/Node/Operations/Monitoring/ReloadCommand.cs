using System.CommandLine;
using Weir.Node.Operations.Requests;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Terminal;

namespace Weir.Node.Operations.Monitoring;

/// <summary><c>weir reload</c>: a node reads its configuration again; what is wrong with it is printed.</summary>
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
            return isDone ? ExitCodes.Done : ExitCodes.Failed;
        }, cancel));
        return command;
    }
}

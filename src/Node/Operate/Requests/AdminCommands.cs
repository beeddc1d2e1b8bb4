using System.CommandLine;

namespace Weir.Node.Operate.Requests;

/// <summary>Builds commands that send requests to a node's admin endpoint.</summary>
internal static class AdminCommands
{
    /// <summary>Gives a command the options that select the node, and its action.</summary>
    public static Command Asking(Command command, Func<ParseResult, AdminClient, CancellationToken, Task<int>> ask)
    {
        var options = new AdminClient.Options();
        options.AddTo(command);
        command.SetAction((parsed, cancel) =>
            options.AskAsync(parsed, (client, token) => ask(parsed, client, token), cancel));
        return command;
    }
}

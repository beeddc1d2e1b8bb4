using System.CommandLine;
using Weir.Node.Deliver.Spool;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Fleet.Cluster.Commands;

/// <summary><c>weir cluster</c>: creates a fleet, and adds and removes nodes.</summary>
internal static class ClusterCommand
{
    /// <param name="create">The <c>create</c> subcommand. It and <paramref name="join"/> run a node, so the code that
    /// builds nodes supplies them.</param>
    public static Command Create(Command create, Command join) => new(
        "cluster", "Create a fleet and manage its nodes and tokens.")
    {
        create,
        join,
        new TokenCommand().Create(),
        ClusterDecisionCommands.CreateTokens(),
        ClusterTokenCommands.CreatePrepare(),
        PrepareSecretsCommand.Create(),
        HostsCommand.Create(),
        CheckCommand.Create(),
        ClusterDecisionCommands.CreateRevoke(),
        ForgetCommand.Create(Console.IsInputRedirected ? null : Console.In),
        ClusterDecisionCommands.CreateLimit(),
        ClusterDecisionCommands.CreateHistory(),
        new RotateCommand().Create(),
        ClusterLeaveCommand.Create(),
    };

    /// <summary>Runs a command, and prints an I/O or permission error as one line.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(ParseResult parsed, Func<Task<int>> run)
    {
        try
        {
            return await run();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            var hint = failure is UnauthorizedAccessException ? " Run it as the node's user, or with sudo." : "";
            await parsed.InvocationConfiguration.Error.WriteLineAsync($"weir: {failure.Message}{hint}");
            return ExitCodes.Failed;
        }
    }

    /// <summary>Creates the <c>--storage.path</c> option, for commands that work on a node's folder.</summary>
    public static Option<string?> StorageOption() => new("--storage.path")
    {
        Description =
            $"The node's storage folder. Default: the installed service's, otherwise {StorageFolder.Default}.",
    };

    /// <exception cref="IOException">The folder has no membership.</exception>
    public static Membership ReadMembership(string storage) => Membership.Read(storage)
        ?? throw new EnrolmentException(
            $"the node in {storage} is not in a cluster: specify its folder with --storage.path, or run `weir cluster "
            + "create`");
}

using System.CommandLine;

namespace Weir.Node.RemoteConfig.Managed;

/// <summary><c>weir config</c>: changes the configuration of managed hosts.</summary>
internal static class ConfigCommand
{
    /// <param name="first">Subcommands from folders that depend on this one.</param>
    public static Command Create(params Command[] first)
    {
        var command = new Command("config", "Plan, apply and roll back the configuration of managed hosts.");
        foreach (var subcommand in first) command.Add(subcommand);
        return command;
    }
}

namespace Weir.Routing.Foundation.Faults;

/// <summary>The options with which a user addressed a node; null for each that was not given. They are added to every
/// suggested command, so that it reaches the same node and shows the same tenant.</summary>
internal sealed record CallerOptions(string? Address = null, string? TokenFile = null, string? Tenant = null)
{
    public static readonly CallerOptions None = new();

    public SuggestedCommand AddTo(SuggestedCommand command)
    {
        var scope = command.Scope;
        if (scope == CommandScope.Machine) return command;
        if (scope == CommandScope.Tenant) command = command.WithOption("--tenant", Tenant);
        return command.WithOption("--addr", Address).WithOption("--token-file", TokenFile);
    }

    /// <summary>Adds the caller's options to the commands in a remedy that a node has sent.</summary>
    /// <param name="commands">The command lines in the remedy that query this node. The rest of the remedy is
    /// unchanged.</param>
    public string AddTo(string remedy, IEnumerable<string> commands) =>
        AddToMessage(remedy, commands.Select(line => new SuggestedCommand(line)));

    /// <summary>Adds the caller's options to the commands in a note or a warning of the API.</summary>
    /// <param name="commands">The commands that the message may contain.</param>
    public string AddToMessage(string message, IEnumerable<SuggestedCommand> commands)
    {
        foreach (var command in commands.Distinct())
            message = message.Replace(command.ToString(), AddTo(command).ToString(), StringComparison.Ordinal);
        return message;
    }
}

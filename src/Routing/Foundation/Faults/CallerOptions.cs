namespace Weir.Routing.Foundation.Faults;

/// <summary>The options with which a user has asked a node; null for those not given. Every suggested command is
/// rendered here, so that it reaches the same node and shows the same tenant.</summary>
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

    /// <summary>Completes a remedy that a node has sent together with its commands.</summary>
    /// <param name="commands">The lines of those that ask this node. Anything else in the remedy stays text.</param>
    public string AddTo(string remedy, IEnumerable<string> commands) =>
        AddToMessage(remedy, commands.Select(line => new SuggestedCommand(line)));

    /// <summary>Completes a note or a warning of the API.</summary>
    /// <param name="commands">Those that its author may have inserted.</param>
    public string AddToMessage(string message, IEnumerable<SuggestedCommand> commands)
    {
        foreach (var command in commands.Distinct())
            message = message.Replace(command.ToString(), AddTo(command).ToString(), StringComparison.Ordinal);
        return message;
    }
}

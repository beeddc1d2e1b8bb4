using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Foundation.Faults;

/// <summary>The <c>weir</c> commands that query a node. A message that suggests such a command inserts the value from
/// here, so that <see cref="CallerOptions"/> can find the same text in the message and add the user's options, such as
/// <c>--addr</c>.</summary>
internal static class CommandCatalogue
{
    public static readonly SuggestedCommand Reload = new("weir reload", CommandScope.Node);
    public static readonly SuggestedCommand Errors = new("weir errors", CommandScope.Tenant);
    public static readonly SuggestedCommand Patterns = new("weir patterns", CommandScope.Tenant);
    public static readonly SuggestedCommand Status = new("weir status", CommandScope.Cluster);
    public static readonly SuggestedCommand Nodes = new("weir nodes", CommandScope.Cluster);
    public static readonly SuggestedCommand Lanes = new("weir lanes", CommandScope.Cluster);
    public static readonly SuggestedCommand Ledger = new("weir ledger", CommandScope.Cluster);
    public static readonly SuggestedCommand Audit = new("weir audit", CommandScope.Cluster);
    public static readonly SuggestedCommand Alerts = new("weir alerts", CommandScope.Cluster);
    public static readonly SuggestedCommand ClusterHosts = new("weir cluster hosts", CommandScope.Cluster);
    public static readonly SuggestedCommand ClusterForget = new("weir cluster forget", CommandScope.Cluster);
    public static readonly SuggestedCommand ClusterTokens = new("weir cluster tokens", CommandScope.Cluster);
    public static readonly SuggestedCommand Config = new("weir config", CommandScope.Cluster);
    public static readonly SuggestedCommand ConfigHistory = Config.With("history");
    public static readonly SuggestedCommand ConfigPlan = Config.With("plan");
    public static readonly SuggestedCommand ConfigResume = Config.With("resume");
    public static readonly SuggestedCommand ConfigRollback = Config.With("rollback");
    public static readonly SuggestedCommand ConfigStatus = Config.With("status");

    // The first match wins, so a subcommand must precede its parent.
    private static readonly SuggestedCommand[] All =
    [
        Reload, .. Create(CommandScope.Node, "doctor", "support", "health", "status --tree"),
        Errors, Patterns, .. Create(CommandScope.Tenant, "logs", "series", "services", "alerts try"),
        Status, Nodes, Lanes, Ledger, Audit, Alerts, Config, ClusterHosts, ClusterForget, ClusterTokens,
        .. Create(CommandScope.Cluster, "top", "shards", "drain", "tenants", "tail", "deadletters"),
        .. Create(CommandScope.Cluster, "cluster check", "cluster history", "cluster revoke", "cluster limit"),
    ];

    /// <summary>Returns the scope of a command line that comes from a template or from another node.</summary>
    public static CommandScope FindScope(string line)
    {
        var words = ShellWord.Split(line).ToArray();
        foreach (var command in All)
        {
            var name = command.Line.Split(' ');
            // Compare the whole line for a single-node command. With an argument, as in `weir doctor PATH`, it works on
            // files and queries no node.
            var compared = command.Scope == CommandScope.Node ? words : words.Take(name.Length);
            if (compared.SequenceEqual(name)) return command.Scope;
        }

        return CommandScope.Machine;
    }

    private static IEnumerable<SuggestedCommand> Create(CommandScope scope, params string[] names) =>
        names.Select(name => new SuggestedCommand($"weir {name}", scope));
}

using System.Globalization;
using Weir.Node.Fleet.Cluster;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Applies the cluster's command-line flags and environment variables to the <c>cluster</c> block.</summary>
internal static class BrokerOverrides
{
    private const string BrokerHint =
        "broker = \"amqp://host:5672\" in the block, --cluster.broker or WEIR_CLUSTER_BROKER";

    /// <param name="block">The block from the configuration, or null if there is none.</param>
    /// <param name="problems">One line for each error, with its remedy.</param>
    /// <returns>Null if the node has no broker, or there are errors.</returns>
    public static ClusterBlockOptions? Apply(
        this ClusterOverrides given, ClusterBlockOptions? block, out IReadOnlyList<string> problems)
    {
        if (block is null && given.Brokers is null)
        {
            problems = ProblemsAlone(given);
            return null;
        }

        var options = block ?? new ClusterBlockOptions();
        if (given.Brokers is { } urls)
        {
            options = options with
            {
                Broker = null,
                Brokers = [.. Parts(urls.Reveal()).Select(url => new Secret(url))],
            };
        }

        if (given.Roles is not null) options = options with { Roles = Parts(given.Roles) };
        if (given.Name is not null) options = options with { Name = given.Name };
        if (given.NodeName is not null) options = options with { NodeName = given.NodeName };
        if (given.Username is not null) options = options with { Username = given.Username };
        if (given.Password is not null) options = options with { Password = given.Password, PasswordFile = "" };
        if (given.PasswordFile is not null)
            options = options with { Password = new Secret(""), PasswordFile = given.PasswordFile };
        var found = new OptionProblems();
        if (given.Shards is not null)
        {
            if (int.TryParse(given.Shards, CultureInfo.InvariantCulture, out var shards) && shards is >= 1 and <= 1024)
                options = options with { Shards = shards };
            else found.Add("shards", $"\"{given.Shards}\" is not a number from 1 to 1024");
        }

        options.Validate(found);
        if (options.AllBrokers.Count == 0) found.AddToBlock("no broker is configured", BrokerHint);
        problems = Texts(found);
        return problems.Count == 0 ? options : null;
    }

    /// <summary>Checks the roles of a node without a broker. A standalone node has both roles, so listing both is
    /// valid. A single role needs other nodes, which it could not reach.</summary>
    private static IReadOnlyList<string> ProblemsAlone(ClusterOverrides given)
    {
        if (given.Roles is null) return [];
        var found = new OptionProblems();
        var roles = Parts(given.Roles);
        ClusterBlockOptions.ValidateRoles(roles, found);
        if (found.Items.Count == 0 && roles.Distinct().Count() == 1)
        {
            found.Add("roles", $"a node with only the {roles[0]} role requires a broker, but no broker is configured",
                $"{BrokerHint}; without --cluster.roles and WEIR_CLUSTER_ROLES a node runs standalone");
        }

        return Texts(found);
    }

    private static IReadOnlyList<string> Texts(OptionProblems found) =>
    [
        .. found.Items.Select(item =>
            $"cluster: {(item.Name is null ? "" : $"{item.Name}: ")}{item.Message}"
            + (item.Hint is null ? "" : $" ({item.Hint})")),
    ];

    private static string[] Parts(string text) =>
        text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}

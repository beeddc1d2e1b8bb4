using Weir.Node.OperatingSystem;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Fleet.Cluster;

/// <summary>The cluster settings from the command line or the environment, which override those in the
/// configuration.</summary>
/// <param name="Brokers">Comma-separated URLs. This and every other parameter is null if it is not set.</param>
/// <param name="Roles">Comma-separated roles.</param>
internal sealed record ClusterOverrides(
    Secret? Brokers = null, string? Roles = null, string? Shards = null, string? Name = null, string? NodeName = null,
    string? Username = null, Secret? Password = null, string? PasswordFile = null)
{
    public static ClusterOverrides None { get; } = new();

    /// <param name="variable">Reads a variable of the environment; null where it is not set.</param>
    public static ClusterOverrides Of(Func<string, string?> variable)
    {
        return new ClusterOverrides(
            SecretOf(WeirVariables.ClusterBroker), Text(WeirVariables.ClusterRoles), Text(WeirVariables.ClusterShards),
            Text(WeirVariables.ClusterName), Text(WeirVariables.NodeName), Text(WeirVariables.ClusterUsername),
            SecretOf(WeirVariables.ClusterPassword), Text(WeirVariables.ClusterPasswordFile));
        string? Text(string name) => variable(name) is { Length: > 0 } text ? text : null;
        Secret? SecretOf(string name) => Text(name) is { } text ? new Secret(text) : null;
    }

    /// <summary>Merges two sets of overrides. These take precedence over <paramref name="others"/>.</summary>
    public ClusterOverrides Over(ClusterOverrides others) => new(
        Brokers ?? others.Brokers, Roles ?? others.Roles, Shards ?? others.Shards, Name ?? others.Name,
        NodeName ?? others.NodeName, Username ?? others.Username,
        // A password or a password file overrides both forms in the other set.
        Password ?? (PasswordFile is null ? others.Password : null),
        PasswordFile ?? (Password is null ? others.PasswordFile : null));
}

using System.Globalization;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem;
using Weir.Node.Watch.Alerting.Rules;

namespace Weir.Node.Application.Settings;

/// <summary>The role of a node. It is unknown when a file is checked without its node.</summary>
internal enum NodeRole { Unknown, Standalone, Host, Writer, Broker }

/// <summary>A setting that takes precedence over a variable.</summary>
/// <param name="Value">Only for comparison, because it can be a secret.</param>
internal sealed record VariableOverride(string Variable, string Setting, string Value);

/// <summary>The facts about a node that decide whether a variable has an effect.</summary>
internal sealed record VariableContext
{
    public NodeRole Role { get; init; }

    public ReadConfiguration? Configuration { get; init; }

    /// <summary>Null if it is unknown how the node notifies.</summary>
    public AlertingOptions? Alerting { get; init; }

    /// <summary>Null if the operator has not chosen whether the cluster configures this host.</summary>
    public bool? IsManaged { get; init; }

    public bool SendsOnlyToOwnStore { get; init; }

    public IReadOnlyList<VariableOverride> Overrides { get; init; } = [];

    /// <param name="member">Null if the node has joined no cluster of writers.</param>
    public static VariableContext Create(NodeSettings settings, Membership? member, bool hasBroker) => new()
    {
        Role = member switch
        {
            null => hasBroker ? NodeRole.Broker : NodeRole.Standalone,
            { IsWriter: true } => NodeRole.Writer,
            _ => NodeRole.Host,
        },
        IsManaged = settings.Managed.Managed,
        Overrides = [.. settings.Overrides, .. ListStored(member)],
    };

    private static IEnumerable<VariableOverride> ListStored(Membership? member)
    {
        if (member is { IsWriter: true })
        {
            var shards = member.Stored.Key.Slots.ToString(CultureInfo.InvariantCulture);
            yield return new(WeirVariables.ClusterShards, "the number that the cluster was created with", shards);
        }
        else if (member?.ReadGrant() is { } grant)
        {
            yield return new(WeirVariables.NodeName, "the name that this host joined with", grant.Name);
        }
    }
}

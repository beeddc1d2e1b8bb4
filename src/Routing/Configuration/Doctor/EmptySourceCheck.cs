using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds sources with an empty <c>targets</c> or <c>forward_to</c>. Unlike <see cref="DeadEndCheck"/>, this
/// check does not depend on the node's role in a fleet.</summary>
internal sealed class EmptySourceCheck : IConfigurationCheck
{
    public const string Receivers = "add a receiver, such as loki.write.NAME.receiver";

    private const string SampleReceivers = "add a receiver, such as prometheus.remote_write.NAME.receiver";

    private static readonly (string List, string Message, string Remedy)[] Lists =
    [
        ("targets", "targets is empty: nothing is read",
            "list the targets, or use the export of a discovery component"),
        ("forward_to", "forward_to is empty, so this source's data is dropped", Receivers),
    ];

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var component in configuration.Components.Where(component => component.IsSource))
        foreach (var (list, message, remedy) in Lists)
        {
            if (component.Body.AttributeOf(list)?.Value is not ArraySyntax { Elements.Count: 0 }) continue;
            // Allow a source that scrapes blackbox probes: that runs them, and host checks read their results.
            if (list == "forward_to" && ListUsersOfProbes(configuration).Contains(component)) continue;
            // Allow a source of Kubernetes events with a workloads block: it may run only to watch workloads.
            if (list == "forward_to" && component.Body.Blocks.Any(block => block.Name == "workloads")) continue;
            var isOfSamples = component.Name.StartsWith("prometheus.", StringComparison.Ordinal) && remedy == Receivers;
            findings.Add(DeadEndCheck.Code, component.Body.PlaceOf(list), message,
                isOfSamples ? SampleReceivers : remedy);
        }
    }

    /// <summary>Lists the components that use blackbox probes, also through other components such as
    /// <c>discovery.relabel</c>.</summary>
    private static List<ComponentView> ListUsersOfProbes(ConfigurationView configuration)
    {
        var users = configuration.Named("prometheus.exporter.blackbox").ToList();
        for (var i = 0; i < users.Count; i++) users.AddRange(users[i].UsedBy.Except(users).ToList());
        return users;
    }
}

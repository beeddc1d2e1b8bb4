using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Watch.Services;

/// <summary>How the NAME argument of <c>weir services</c> matches a service. Earlier values take precedence.</summary>
internal enum NameMatch : byte { Service, ProjectAndService, Project, Container, Alias, TaskRun, None }

internal static class ServiceSelection
{
    public static NameMatch Match(string wanted, ServicePart part)
    {
        if (part.Name == wanted) return NameMatch.Service;
        if ($"{part.Project}/{part.Name}" == wanted) return NameMatch.ProjectAndService;
        if (part.Project == wanted) return NameMatch.Project;
        var hasLabel = part.ContainerLabels.Any(
            label => label.TrimStart('/') == wanted || $"{part.Project}/{label}" == wanted);
        return part.Containers.Select(container => Match(wanted, container))
            .Append(hasLabel ? NameMatch.Container : MatchPods(wanted, part)).Min();
    }

    /// <summary>Matches a name against a container, so that Compose's names work even if the lines have other
    /// labels.</summary>
    public static NameMatch Match(string wanted, InstancePart container)
    {
        if ($"{container.Project}/{container.Owner}" == wanted) return NameMatch.ProjectAndService;
        if (container.Project == wanted) return NameMatch.Project;
        if (container.Name == wanted || container.Owner == wanted) return NameMatch.Container;
        return container.Aliases.Contains(wanted) ? NameMatch.Alias : NameMatch.None;
    }

    /// <summary>Whether the name selects the instance's own service, rather than its whole project.</summary>
    public static bool IsNamed(string wanted, InstancePart instance) =>
        instance.Owner == wanted || Match(wanted, instance) is not (NameMatch.None or NameMatch.Project);

    /// <summary>Whether the name is the service or the project of one of the part's containers. If a service and a
    /// project have the same name, <c>--check</c> covers both.</summary>
    public static bool IsServiceOrProject(string wanted, ServicePart part) =>
        part.Containers.Any(instance => part.Project == wanted || instance.Project == wanted
            || (instance.Owner == wanted && !instance.IsJudgedByName));

    /// <summary>Whether the requested name, with or without a PROJECT/ prefix, is the service's name.</summary>
    public static bool HasName(string wanted, string service) =>
        service == wanted || service == wanted.Split('/', 2)[^1];

    /// <summary>Selects the parts that a node reports for a name: all matches, and all services of the same names. The
    /// node cannot pick the best match, because it does not know the other nodes' services.</summary>
    public static List<ServicePart> SelectCandidates(string wanted, ICollection<ServicePart> parts)
    {
        if (wanted.Length == 0) return [.. parts];
        var names = parts.Where(part => Match(wanted, part) != NameMatch.None).Select(part => part.Name).ToHashSet();
        return [.. parts.Where(part => names.Contains(part.Name) || HasName(wanted, part.Name) || MayJoin(part))];

        // Include lines from Kubernetes even if their name does not match. Only the node that merges the reports can
        // tell which workload they belong to.
        bool MayJoin(ServicePart part) => part.ProjectLabel == PodLabels.Namespace
            && (!wanted.Contains('/') || wanted.StartsWith($"{part.Project}/", StringComparison.Ordinal));
    }

    /// <summary>Matches the requested name against the part's pods: as the name of a single pod, or of one run of a
    /// task.</summary>
    private static NameMatch MatchPods(string wanted, ServicePart part)
    {
        if (part.PodGroups.Count == 0 || wanted.Length == 0) return NameMatch.None;
        var scope = $"{part.Project}/";
        var name = wanted.StartsWith(scope, StringComparison.Ordinal) ? wanted[scope.Length..] : wanted;
        if (part.PodGroups.Any(group => PodNames.IsFormerName(name, group))) return NameMatch.Container;

        // Lines are reported for a scheduled task as a whole, not for the pod of each run. So if the part has only
        // lines, it matches when the requested name has the form of one of that task's runs.
        var isRun = part.Containers.Count == 0 && part.PodGroups.Any(group => PodNames.IsRunOf(name, group));
        return isRun ? NameMatch.TaskRun : NameMatch.None;
    }
}

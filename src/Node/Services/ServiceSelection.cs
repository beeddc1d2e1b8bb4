using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Services;

/// <summary>What the NAME of <c>weir services</c> is for a service. The first kind that has a match wins.</summary>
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

    /// <summary>The names of Compose also work if the lines are labelled otherwise.</summary>
    public static NameMatch Match(string wanted, InstancePart container)
    {
        if ($"{container.Project}/{container.Owner}" == wanted) return NameMatch.ProjectAndService;
        if (container.Project == wanted) return NameMatch.Project;
        if (container.Name == wanted || container.Owner == wanted) return NameMatch.Container;
        return container.Aliases.Contains(wanted) ? NameMatch.Alias : NameMatch.None;
    }

    /// <summary>Whether the name selects its service, and not only its whole project.</summary>
    public static bool IsNamed(string wanted, InstancePart instance) =>
        instance.Owner == wanted || Match(wanted, instance) is not (NameMatch.None or NameMatch.Project);

    /// <summary>A check of a name that is both a service and a project covers both.</summary>
    public static bool IsServiceOrProject(string wanted, ServicePart part) =>
        part.Containers.Any(instance => part.Project == wanted || instance.Project == wanted
            || (instance.Owner == wanted && !instance.IsJudgedByName));

    /// <summary>Whether that is its name in any project.</summary>
    public static bool HasName(string wanted, string service) =>
        service == wanted || service == wanted.Split('/', 2)[^1];

    /// <summary>A node does not know what the others have, so it reports all matches, and their namesakes.</summary>
    public static List<ServicePart> SelectCandidates(string wanted, ICollection<ServicePart> parts)
    {
        if (wanted.Length == 0) return [.. parts];
        var names = parts.Where(part => Match(wanted, part) != NameMatch.None).Select(part => part.Name).ToHashSet();
        return [.. parts.Where(part => names.Contains(part.Name) || HasName(wanted, part.Name) || MayJoin(part))];

        // Only the asker sees which lines of a namespace belong to which of its workloads.
        bool MayJoin(ServicePart part) => part.ProjectLabel == PodLabels.Namespace
            && (!wanted.Contains('/') || wanted.StartsWith($"{part.Project}/", StringComparison.Ordinal));
    }

    /// <summary>The name of a group's only pod, or of one run of a task, selects it too.</summary>
    private static NameMatch MatchPods(string wanted, ServicePart part)
    {
        if (part.PodGroups.Count == 0 || wanted.Length == 0) return NameMatch.None;
        var scope = $"{part.Project}/";
        var name = wanted.StartsWith(scope, StringComparison.Ordinal) ? wanted[scope.Length..] : wanted;
        if (part.PodGroups.Any(group => PodNames.IsFormerName(name, group))) return NameMatch.Container;

        // A watcher knows the names of its pods, while lines have only the name of their task.
        var isRun = part.Containers.Count == 0 && part.PodGroups.Any(group => PodNames.IsRunOf(name, group));
        return isRun ? NameMatch.TaskRun : NameMatch.None;
    }
}

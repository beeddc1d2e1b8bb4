using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Watch.Services;

/// <summary>Maps a node's log lines and containers to a service name and project. A container takes the service name
/// from its log lines, because the user chooses that name through labels.</summary>
internal sealed class ServiceIndex
{
    private readonly ILookup<string, ServiceOrigin> _byName;
    private readonly Dictionary<string, ServiceOrigin> _byContainer = [];
    private readonly Dictionary<string, string> _projectOfContainer = [];
    private readonly Dictionary<string, HashSet<string>> _projectsOfName = [];

    /// <param name="origins">The origins of the node's lines. If a container has several, the last one counts.</param>
    public ServiceIndex(List<ServiceOrigin> origins)
    {
        _byName = origins.ToLookup(origin => origin.Name);
        foreach (var origin in origins)
        {
            _byContainer[origin.Container.TrimStart('/')] = origin;
            if (origin.Project.Length > 0) GetProjects(origin.Name).Add(origin.Project);
        }
    }

    public string GetName(InstancePart container)
    {
        if (_byContainer.TryGetValue(container.Name, out var origin)) return origin.Name;
        return _byName.Contains(container.Name) ? container.Name : container.Owner;
    }

    public bool HasLines(InstancePart instance) => _byName.Contains(GetName(instance));

    /// <summary>Records the projects of containers. Call it before <c>GetProject</c>.</summary>
    public void AddContainers(List<InstancePart> containers)
    {
        var composeProjects = containers.Select(container => container.Project).ToHashSet();
        foreach (var container in containers)
        {
            var project = FindLabelledProject(container, composeProjects) ?? container.Project;
            _projectOfContainer[container.Name] = project;
            GetProjects(GetName(container)).Add(project);
        }
    }

    /// <summary>Records the projects of one-off runs, so that the lines of a removed run stay in its project.</summary>
    public void AddRuns(List<ServiceEvent> events)
    {
        foreach (var run in events.Where(known => known.IsLastRun && known.Project.Length > 0))
        {
            _projectOfContainer.TryAdd(run.Instance, run.Project);
            var projects = GetProjects(run.Service);
            if (projects.Count == 0) projects.Add(run.Project);
        }
    }

    public string GetProject(InstancePart container) => _projectOfContainer[container.Name];

    public string GetProject(ServiceOrigin origin)
    {
        if (origin.Project.Length > 0) return origin.Project;
        var container = origin.Container.TrimStart('/');
        if (_projectOfContainer.TryGetValue(container, out var ofContainer)) return ofContainer;
        var projects = GetProjects(origin.Name);
        // If the container's name contains a project, use that project, as the list of errors does. So blog-web-1 is
        // not counted under shop/web.
        var named = ServiceIdentity.GetProject(container, origin.Name);
        if (projects.Count > 0 && named.Length > 0) return named;
        if (projects.Count == 1) return projects.First();
        // The container no longer exists, so find its project by Compose's naming scheme, PROJECT-SERVICE-N.
        return projects.FirstOrDefault(
            project => container.StartsWith($"{project}-{origin.Name}-", StringComparison.Ordinal)) ?? "";
    }

    private string? FindLabelledProject(InstancePart container, HashSet<string> composeProjects)
    {
        if (_byContainer.TryGetValue(container.Name, out var own)) return own.Project.Length > 0 ? own.Project : null;
        // No line has this container's name in its labels, so use the project label of the service's lines that name no
        // container. Do that only if the label has a single value, which is not the Compose project of any container,
        // because users may set such a label for another purpose.
        var projects = _byName[GetName(container)].Where(origin => origin.Container.Length == 0)
            .Select(origin => origin.Project).Where(project => project.Length > 0).Distinct().ToList();
        return projects.Count == 1 && !composeProjects.Contains(projects[0]) ? projects[0] : null;
    }

    private HashSet<string> GetProjects(string name) =>
        _projectsOfName.TryGetValue(name, out var projects) ? projects : _projectsOfName[name] = [];
}

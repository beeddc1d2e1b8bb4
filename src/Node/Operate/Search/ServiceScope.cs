using Weir.Node.Operate.FilterCorrection;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operate.Search;

/// <summary>Distinguishes services that have the same name. Nodes exchange it as JSON.</summary>
/// <param name="Name">A Compose project or a namespace.</param>
/// <param name="Filter">The search term that selects its lines; "" if there is none.</param>
internal sealed record ServiceScope(string Name, string Filter)
{
    /// <returns>Null if neither a label nor the container's name gives the scope.</returns>
    public static ServiceScope? Find(string service, LabelSet stream)
    {
        var origin = ServiceOrigin.Read(service, stream);
        if (origin.Project.Length > 0)
            return new ServiceScope(origin.Project, FilterTerms.Create(origin.ProjectLabel, origin.Project));

        var project = ServiceIdentity.GetScope(stream);
        if (project.Length == 0) return null;
        return new ServiceScope(project, $"container={ServiceIdentity.GetComposeStem(stream)}-*");
    }
}

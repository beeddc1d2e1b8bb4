using System.Text.RegularExpressions;
using Weir.Node.Operations.Requests;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operations.Search;

/// <summary>Tells the lines of services with the same name apart. Nodes exchange it as JSON.</summary>
/// <param name="Name">A Compose project or a namespace.</param>
/// <param name="Filter">The search term that selects its lines; "" if there is none.</param>
internal sealed partial record ServiceScope(string Name, string Filter)
{
    /// <returns>Null if neither a label nor the container's name gives the scope.</returns>
    public static ServiceScope? Find(string service, LabelSet stream)
    {
        var origin = ServiceOrigin.Read(service, stream);
        if (origin.Project.Length > 0)
            return new ServiceScope(origin.Project, FilterHints.CreateArgument(origin.ProjectLabel, origin.Project));

        var stem = ComposeContainer().Match(origin.Container).Groups[1].Value;
        if (!stem.EndsWith($"-{service}", StringComparison.Ordinal)) return null;
        var project = stem[..^(service.Length + 1)].TrimStart('/');
        return new ServiceScope(project, $"container={stem}-*");
    }

    /// <summary>Compose names a container PROJECT-SERVICE-NUMBER, or PROJECT-SERVICE-run-ID.</summary>
    [GeneratedRegex(@"^(/?\w[\w.-]*?)-(?:[0-9]+|run-[0-9a-f]+)$")]
    private static partial Regex ComposeContainer();
}

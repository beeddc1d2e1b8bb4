using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.FilterCorrection;

/// <summary>Corrects a term such as <c>service=apii</c> or <c>service=shop</c>, whose value is mistyped, or is the name
/// of a project or a container.</summary>
internal sealed class ServiceCorrection(IFilterEvidence evidence)
{
    /// <summary>The term that selects all services of a Compose project or a namespace.</summary>
    public static string SelectProject(string project) => $"service={project}/*";

    public async Task<FilterAdvice?> CorrectAsync(IReadOnlyList<string> terms)
    {
        IReadOnlyList<KnownService>? services = null;
        foreach (var text in terms)
        {
            var term = FilterTerms.Read(text);
            if (term is not { IsNegated: false, Name: "service" or "project", Sign: "=" }) continue;
            if (!FilterTerms.IsWord(term.Value)) continue;
            services ??= await evidence.ListServicesAsync();
            var correction = term.Name == "service"
                ? CorrectService(term.Value, services) : CorrectProject(term.Value, services);
            // Make no correction if the term matches a line. The name may be valid although it is not listed, because
            // the list of services lacks former names and services older than a day.
            if (correction is null || await evidence.FindLineAsync(text) is not null) continue;
            return new FilterAdvice(
                FilterAdvice.Name, correction.Reason,
                [.. terms.Select(other => other == text ? correction.Term : other)]);
        }

        return null;
    }

    private static IEnumerable<string> ListProjects(IReadOnlyList<KnownService> services) =>
        services.Select(service => service.Project ?? "").Where(FilterTerms.IsWord);

    private static string GetPath(KnownService service) =>
        string.IsNullOrEmpty(service.Project) ? service.Name : $"{service.Project}/{service.Name}";

    private static Correction? CorrectService(string name, IReadOnlyList<KnownService> services)
    {
        var names = services.Select(service => service.Name).Concat(services.Select(GetPath)).ToList();
        if (names.Contains(name)) return null;
        if (ListProjects(services).Contains(name))
            return new Correction($"{name} is a project or a namespace, not a service.", SelectProject(name));
        var owner = services.FirstOrDefault(service => service.ContainerNames.Contains(name));
        if (owner is not null)
            return new Correction($"{name} is a container, not a service.", SelectService(GetPath(owner)));

        var unit = $"{name}.service";
        var meant = names.Contains(unit) ? unit : Suggestion.Closest(name, names.Concat(ListProjects(services)));
        if (meant is null) return null;
        var term = names.Contains(meant) ? SelectService(meant) : SelectProject(meant);
        return new Correction($"No service is named {name}.", term);
    }

    private static Correction? CorrectProject(string name, IReadOnlyList<KnownService> services)
    {
        var meant = Suggestion.Closest(name, ListProjects(services));
        return meant is null ? null : new Correction($"No line has project={name}.", SelectProject(meant));
    }

    private static string SelectService(string name) => FilterTerms.Create("service", name);

    private sealed record Correction(string Reason, string Term);
}

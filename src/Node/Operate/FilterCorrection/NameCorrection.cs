using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operate.FilterCorrection;

/// <summary>Corrects terms that are searched as text but were probably meant to select a service or a field, such as
/// <c>api</c> and <c>level:error</c>. An instance serves one filter.</summary>
/// <param name="within">See <see cref="FilterAdviser.Within"/>.</param>
internal sealed class NameCorrection(IFilterEvidence evidence, bool foundNothing, string within)
{
    /// <summary>The labels that say where a line was written, with the most likely meaning first.</summary>
    private static readonly string[] Origins =
        ["service", "container", "container_name", "unit", "pod", "app", "job", "host"];

    private IReadOnlyList<KnownService>? _services;
    private IReadOnlyList<KnownLabel>? _labels;

    public async Task<FilterAdvice?> CorrectAsync(IReadOnlyList<string> terms)
    {
        string? reason = null;
        var corrections = new List<Correction>();
        foreach (var term in terms)
        {
            var correction = await CorrectTermAsync(term);
            if (correction is not null) reason ??= $"{term} is searched as text, not as {correction.Subject}.";
            corrections.Add(correction ?? new Correction("", term));
        }

        if (reason is null) return null;
        var node = corrections.Find(correction => correction.Node is not null)?.Node;
        return new FilterAdvice(FilterAdvice.Name, reason, CombineTerms(corrections)) { Node = node };
    }

    /// <summary>Combines the corrected terms. A line must match all terms, so two values for one field become
    /// alternatives (<c>a|b</c>).</summary>
    private static List<string> CombineTerms(List<Correction> corrections)
    {
        // Add project or namespace terms only if all named services share them. Otherwise they would exclude some
        // services.
        var services = corrections.Where(correction => GetField(correction.Term) == "service");
        var hasOneScope = services.DistinctBy(service => string.Join(' ', service.Scope)).Count() == 1;
        var terms = corrections.Where(correction => correction.Node is null)
            .SelectMany(correction => (hasOneScope ? correction.Scope : []).Prepend(correction.Term));
        var combined = new List<string>();
        foreach (var term in terms.Distinct())
        {
            var field = GetField(term);
            var earlier = field is null ? -1 : combined.FindIndex(other => GetField(other) == field);
            if (earlier < 0) combined.Add(term);
            else combined[earlier] += $"|{term.Split('=')[1]}";
        }

        return combined;
    }

    /// <returns>The field name of a term such as NAME=WORD or NAME=A|B. Null for any other term.</returns>
    private static string? GetField(string term)
    {
        if (term.Split('=') is not [var name, var value]) return null;
        return FilterTerms.IsWord(name) && name[0] != '-' && value.Split('|').All(FilterTerms.IsWord) ? name : null;
    }

    private static Correction SelectService(string subject, KnownService service) =>
        new(subject, FilterTerms.Create("service", service.Name)) { Scope = [.. service.Filter?.Skip(1) ?? []] };

    /// <summary>Corrects one term, or returns null. <c>name:value</c> becomes <c>name=value</c> only if it tests the
    /// level or a line matches the new term, because the labels that exist depend on the configuration.</summary>
    private async Task<Correction?> CorrectTermAsync(string term)
    {
        if (term.Split(':', 2) is not [var name, var value]) return await FindNameAsync(term);
        var field = name.TrimStart('-');
        var test = value is ['<' or '>', ..] ? value : $"={value}";
        var parsed = FilterTerms.IsWord(field) ? FilterTerms.TryParse(field + test) : null;
        if (parsed is null) return null;
        var byField = new Correction("a field", name + test);
        if (parsed.Levels != LogFilter.AllLevels) return byField;
        var isUsual = field is "service" or "container" or "unit" or "host" or "status";
        if (!isUsual && !foundNothing) return null;
        var service = name == "service" ? await FindNameAsync(value) : null;
        if (service is not null) return service;
        if (await evidence.FindLineAsync($"{within} {field}{test}") is not null) return byField;
        if (name is "container" or "unit") return await FindNameAsync(value);
        if (name != "host") return null;
        return await evidence.HasNodeAsync(value) ? new Correction("a node", "") { Node = value } : null;
    }

    private async Task<Correction?> FindNameAsync(string word)
    {
        // Do not suggest a service if the search is already limited to one, because it would match nothing.
        if (!FilterTerms.IsWord(word) || word[0] == '-' || within.Length > 0) return null;
        _services ??= await evidence.ListServicesAsync();
        var named = _services.FirstOrDefault(service => service.Name == word || service.Name == $"{word}.service");
        if (named is not null) return new Correction("a service", FilterTerms.Create("service", named.Name));
        var scoped = _services.FirstOrDefault(service => $"{service.Project}/{service.Name}" == word);
        if (scoped is not null) return SelectService("a service", scoped);
        if (_services.Any(service => service.Project == word))
            return new Correction("a project or a namespace", ServiceCorrection.SelectProject(word));
        var labels = _labels ??= foundNothing ? await evidence.ListLabelsAsync() : [];
        var label = Array.Find(Origins, origin => labels.Contains(new KnownLabel(origin, word)));
        if (label is not null) return new Correction($"a value of {label}", FilterTerms.Create(label, word));
        // The lines of a container need not have a container label, but they always have a service.
        var owner = _services.FirstOrDefault(service => service.ContainerNames.Contains(word));
        return owner is null ? null : SelectService("a container of a service", owner);
    }

    private sealed record Correction(string Subject, string Term)
    {
        /// <summary>Terms that exclude other services with the same name.</summary>
        public string[] Scope { get; init; } = [];

        /// <summary>The node to search. If set, the correction has no term.</summary>
        public string? Node { get; init; }
    }
}

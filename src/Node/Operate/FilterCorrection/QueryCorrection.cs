using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Operate.FilterCorrection;

/// <summary>Writes a corrected filter as a LogQL query. LogQL cannot be mixed with filter terms, so the terms are
/// translated into its stream selector, using the labels of one matching line.</summary>
/// <param name="within">See <see cref="FilterAdviser.Within"/>.</param>
internal sealed class QueryCorrection(IFilterEvidence evidence, IReadOnlyList<string> within)
{
    public bool IsNarrowed => within.Count > 0;

    /// <summary>Whether the filter looks like LogQL, including pipeline stages without a selector.</summary>
    public static bool IsLogQl(string filter) => filter is ['{', ..] or ['|' or '!', '=' or '~', ..] or ['|', ' ', ..];

    /// <summary>Adds the selector that a query lacks.</summary>
    public async Task<FilterAdvice?> CompleteAsync(string filter)
    {
        var hasSelector = filter[0] == '{';
        var query = hasSelector ? filter : $"{{}} {filter}";
        if ((hasSelector && !IsNarrowed) || FilterTerms.TryParse(query) is null) return null;
        var reason = hasSelector
            ? "LogQL is searched as text here, because it needs its own selector for this service."
            : "LogQL must start with a selector.";
        var matchers = await TranslateAsync(within);
        if (matchers is null) return new FilterAdvice(FilterAdvice.LogQl, reason, []);
        var rest = query[1..].TrimStart();
        var separator = rest[0] == '}' ? "" : ", ";
        return new FilterAdvice(FilterAdvice.LogQl, reason, ["{" + matchers + separator + rest]) { IsQuery = true };
    }

    /// <returns>A LogQL query for the field terms and stages. Null if a field is neither a label nor the level, if no
    /// line matches the label terms, or if a term cannot be written as a label matcher.</returns>
    public async Task<string?> CreateAsync(IReadOnlyList<string> fields, string stages)
    {
        var ofLevel = fields.Where(term => FilterTerms.TryParse(term)?.Levels < LogFilter.AllLevels).ToList();
        var matchers = await TranslateAsync([.. within, .. fields.Except(ofLevel)]);
        var levels = FilterTerms.TryParse(string.Join(' ', ofLevel));
        if (matchers is null || levels is null) return null;
        var query = "{" + matchers + "} " + stages;
        if (ofLevel.Count == 0) return query;
        var names = Enum.GetValues<LineLevel>().Where(levels.Wants).Select(LineLevels.NameOf);
        return $"{query} | {LineLevels.Detected}=~{LogFilter.Quote(string.Join('|', names))}";
    }

    private static string? TranslateTerm(TypedTerm term, MatchingLine line)
    {
        if (term.IsNegated || term.Sign is not ("=" or "!=" or "=~" or "!~")) return null;
        var isWildcard = !term.IsQuoted && term.Sign[1..] != "~" && term.Value.AsSpan().ContainsAny('*', '|');
        if (term.Name == "service" && term.Sign == "=" && !isWildcard) return SelectService(term.Value, line);
        if (term.Value.Length > 0 && !line.Labels.ContainsKey(term.Name)) return null;
        if (isWildcard) return $"{term.Name}{term.Sign[0]}~{LogFilter.Quote(FieldCondition.ToRegex(term.Value))}";
        return term.Name + term.Sign + LogFilter.Quote(term.Value);
    }

    /// <summary>Translates <c>service=NAME</c> into label matchers, using the labels of a line that the term matches.
    /// The name can also be a systemd unit or a Kubernetes workload, and can begin with a project or a namespace, as in
    /// <c>shop/api</c>.</summary>
    /// <returns>Null if the name cannot be found in the line's labels.</returns>
    private static string? SelectService(string name, MatchingLine line)
    {
        if (line.Service == name) return $"{ServiceName.Name}={LogFilter.Quote(name)}";
        var label = line.Labels.FirstOrDefault(label => label.Value == name).Key;
        if (label is not null) return $"{label}={LogFilter.Quote(name)}";
        if (name.Split('/') is [var scope, var service])
        {
            var ofScope = line.Labels.FirstOrDefault(label => label.Value == scope).Key;
            var ofService = SelectService(service, line);
            if (ofScope is null || ofService is null) return null;
            return $"{ofScope}={LogFilter.Quote(scope)}, {ofService}";
        }

        var pod = line.Labels.GetValueOrDefault(PodLabels.Pod, "");
        if (!pod.StartsWith($"{name}-", StringComparison.Ordinal)) return null;
        // Match as many name parts as this pod's suffix has, so that web does not select the pods of web-admin.
        var suffix = string.Concat(Enumerable.Repeat("-[^-]+", pod.AsSpan(name.Length).Count('-')));
        return $"{PodLabels.Pod}=~{LogFilter.Quote(RegexLiteral.Of(name) + suffix)}";
    }

    /// <returns>The label matchers of a selector. Null if no line matches the terms, or a term cannot be
    /// translated.</returns>
    private async Task<string?> TranslateAsync(IReadOnlyList<string> terms)
    {
        if (terms.Count == 0) return "";
        var line = await evidence.FindLineAsync(string.Join(' ', terms));
        if (line is null) return null;
        var matchers = terms.Select(term => TranslateTerm(FilterTerms.Read(term), line)).ToList();
        return matchers.Contains(null) ? null : string.Join(", ", matchers.Distinct());
    }
}

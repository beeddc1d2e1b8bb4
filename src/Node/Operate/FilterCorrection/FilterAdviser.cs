using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operate.FilterCorrection;

/// <summary>Corrects a filter that is written for another log viewer. The commands and the API both use it.</summary>
internal sealed class FilterAdviser(IFilterEvidence evidence)
{
    /// <summary>The time limit for all lookups of evidence together.</summary>
    public static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(4);

    /// <summary>Whether the filter matched no lines. If it matched some, text such as <c>or</c> and <c>$HOME</c> may be
    /// meant literally.</summary>
    public bool FoundNothing { get; init; }

    /// <summary>Looks for the names of services and fields even if the filter has found lines.</summary>
    public bool AlwaysChecksNames { get; init; }

    /// <summary>Fixed terms that apply in addition to the filter, such as those of a service's page in the web
    /// UI.</summary>
    public string Within { get; init; } = "";

    /// <returns>Null if the filter has no known mistake. A corrected filter is always valid.</returns>
    public async Task<FilterAdvice?> AdviseAsync(string filter)
    {
        if (filter.Length + Within.Length > LogFilter.LengthMax) return null;
        filter = filter.Trim();
        var queries = new QueryCorrection(evidence, FilterTerms.Split(Within));
        var advice = QueryCorrection.IsLogQl(filter)
            ? await queries.CompleteAsync(filter)
            : await CorrectTermsAsync(filter, queries);
        if (advice is null) return null;
        return FilterTerms.TryParse(string.Join(' ', advice.Terms)) is null ? advice with { Terms = [] } : advice;
    }

    private async Task<FilterAdvice?> CorrectTermsAsync(string filter, QueryCorrection queries)
    {
        var terms = FilterTerms.Split(filter);
        var advice = SyntaxCorrection.Correct(filter, FoundNothing);
        advice = Combine(advice, OperatorCorrection.Correct(advice?.Terms ?? terms, ignoresCase: FoundNothing));
        if (advice?.Terms.Count == 0) return advice;
        if (FoundNothing || AlwaysChecksNames || advice is not null)
        {
            var names = new NameCorrection(evidence, FoundNothing, Within);
            advice = Combine(advice, await names.CorrectAsync(advice?.Terms ?? terms));
        }

        if (FoundNothing) advice = Combine(advice, await RegexCorrection.CorrectAsync(advice?.Terms ?? terms, queries));
        advice ??= await new HiddenFieldCorrection(evidence, queries, FoundNothing).CorrectAsync(terms);
        // Do not suggest another service if the search is already limited to one, because it would match nothing.
        if (advice is null && Within.Length == 0 && (FoundNothing || AlwaysChecksNames))
            advice = await new ServiceCorrection(evidence).CorrectAsync(terms);
        return advice;
    }

    private static FilterAdvice? Combine(FilterAdvice? first, FilterAdvice? next)
    {
        if (first is null || next is null) return first ?? next;
        var reason = $"{first.Reason} {next.Reason}";
        return next with { Code = first.Code, Reason = reason, Node = first.Node ?? next.Node };
    }
}

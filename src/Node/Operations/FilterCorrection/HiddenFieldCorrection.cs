using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operations.FilterCorrection;

/// <summary>Corrects a term such as <c>job=235</c> that was meant for a field of the line, and has tested the label of
/// that name. For a filter that has found nothing.</summary>
internal sealed class HiddenFieldCorrection(IFilterEvidence evidence, QueryCorrection queries)
{
    private static readonly string[] Parsers = ["json", "logfmt"];

    /// <returns>Null unless a stored line has the field, with a value that the term accepts.</returns>
    public async Task<FilterAdvice?> CorrectAsync(IReadOnlyList<string> terms)
    {
        foreach (var text in terms)
        {
            var term = FilterTerms.Read(text);
            var test = CreateTest(term);
            if (test is null || !await IsLabelAsync(term.Name)) continue;
            foreach (var parser in Parsers)
            {
                // Only lines with a plain value are worth parsing.
                var word = term.Sign == "=" && term.Value.All(char.IsAsciiLetterOrDigit) ? $"|= \"{term.Value}\" " : "";
                var stages = $"{word}| {parser} {GetAlias(term)}=\"{term.Name}\" | {test}";
                var advice = await TryStagesAsync(term, stages, [.. terms.Where(other => other != text)]);
                if (advice is not null) return advice;
            }
        }

        return null;
    }

    private static string GetAlias(TypedTerm term) => $"{term.Name}_field";

    /// <returns>The label filter of LogQL for the extracted field; null for other terms.</returns>
    private static string? CreateTest(TypedTerm term)
    {
        var isLabelName = term.Name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_');
        if (!isLabelName || term.IsNegated || term.Value.Length == 0) return null;
        var alias = GetAlias(term);
        var isWildcard = !term.IsQuoted && term.Value.AsSpan().ContainsAny('*', '|');
        return term.Sign switch
        {
            "=" when isWildcard => $"{alias}=~{LogFilter.Quote(FieldCondition.ToRegex(term.Value))}",
            "=" or "=~" => alias + term.Sign + LogFilter.Quote(term.Value),
            "<" or "<=" or ">" or ">=" => alias + term.Sign + term.Value,
            _ => null,
        };
    }

    /// <summary>Every stream has a service, also without that label.</summary>
    private async Task<bool> IsLabelAsync(string name) =>
        name == "service" || await evidence.FindLineAsync($"{{{name}=~\".+\"}}") is not null;

    private async Task<FilterAdvice?> TryStagesAsync(TypedTerm term, string stages, List<string> others)
    {
        var anywhere = $"{{}} {stages}";
        if (FilterTerms.TryParse(anywhere) is null || await evidence.FindLineAsync(anywhere) is null) return null;

        var reason = $"The label {term.Name} hides the field {term.Name} of the lines. To test the field, use LogQL";
        var fields = others.FindAll(other => FilterTerms.Read(other).Name.Length > 0);
        var texts = others.Except(fields).Select(FilterTerms.Read).Select(RegexCorrection.CreateStage);
        var query = await queries.CreateAsync(fields, string.Join(' ', texts.Append(stages)));
        if (query is null) return new FilterAdvice(FilterAdvice.HiddenField, $"{reason}, such as {anywhere}.", []);
        if (query != anywhere && await evidence.FindLineAsync(query) is null) return null;
        return new FilterAdvice(FilterAdvice.HiddenField, $"{reason}.", [query]) { IsQuery = true };
    }
}

using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operate.FilterCorrection;

/// <summary>Corrects a term such as <c>job=235</c> or <c>host!=db1</c> that was meant to test a JSON or logfmt field of
/// the line, but tests the stream's label of the same name instead.</summary>
internal sealed class HiddenFieldCorrection(IFilterEvidence evidence, QueryCorrection queries, bool foundNothing)
{
    private static readonly string[] Parsers = ["json", "logfmt"];

    /// <returns>Null unless a stored line has the field, with a value that would have changed the result.</returns>
    public async Task<FilterAdvice?> CorrectAsync(IReadOnlyList<string> terms)
    {
        foreach (var text in terms)
        {
            var term = FilterTerms.Read(text);
            if (CreateTest(term, IsExclusion(term)) is null || !await IsSuspectAsync(term, text)) continue;
            foreach (var parser in Parsers)
            {
                var advice = await TryParserAsync(term, parser, [.. terms.Where(other => other != text)]);
                if (advice is not null) return advice;
            }
        }

        return null;
    }

    private static string GetAlias(TypedTerm term) => $"{term.Name}_field";

    private static bool IsExclusion(TypedTerm term) => term.IsNegated != term.Sign.StartsWith('!');

    /// <param name="excludes">True for a filter that rejects the term's value, false for one that selects it. The
    /// term's own negation is ignored.</param>
    /// <returns>The LogQL label filter for the extracted field, or null if the term cannot be translated.</returns>
    private static string? CreateTest(TypedTerm term, bool excludes)
    {
        var isLabelName = term.Name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_');
        if (!isLabelName || term.Value.Length == 0) return null;
        var alias = GetAlias(term);
        var isWildcard = !term.IsQuoted && term.Value.AsSpan().ContainsAny('*', '|');
        var regexSign = excludes ? "!~" : "=~";
        return term.Sign switch
        {
            "=" or "!=" when isWildcard => alias + regexSign + LogFilter.Quote(FieldCondition.ToRegex(term.Value)),
            "=" or "!=" => alias + (excludes ? "!=" : "=") + LogFilter.Quote(term.Value),
            "=~" or "!~" => alias + regexSign + LogFilter.Quote(term.Value),
            "<" or "<=" or ">" or ">=" when !excludes => alias + term.Sign + term.Value,
            _ => null,
        };
    }

    private static string CreateStages(TypedTerm term, string parser, bool excludes)
    {
        // If the value is plain text, a line filter skips the lines without it before they are parsed.
        var isPlain = !excludes && term.Sign is ("=" or "!=") && term.Value.All(char.IsAsciiLetterOrDigit);
        var word = isPlain ? $"|= \"{term.Value}\" " : "";
        return $"{word}| {parser} {GetAlias(term)}=\"{term.Name}\" | {CreateTest(term, excludes)}";
    }

    /// <summary>Whether the term tests a label but was probably meant for a field. An exclusion is suspect if it
    /// excludes all lines or none, and any other term if the search found nothing.</summary>
    private async Task<bool> IsSuspectAsync(TypedTerm term, string text)
    {
        if (!IsExclusion(term)) return foundNothing && await IsLabelAsync(term.Name);
        if (!await IsLabelAsync(term.Name)) return false;
        var opposite = term.IsNegated ? text[1..] : $"-{text}";
        return await evidence.FindLineAsync(foundNothing ? text : opposite) is null;
    }

    /// <summary>Whether some stream has this label. <c>service</c> always counts, because every stream has a derived
    /// service name.</summary>
    private async Task<bool> IsLabelAsync(string name) =>
        name == "service" || await evidence.FindLineAsync($"{{{name}=~\".+\"}}") is not null;

    private async Task<FilterAdvice?> TryParserAsync(TypedTerm term, string parser, List<string> others)
    {
        var stages = CreateStages(term, parser, IsExclusion(term));
        // Confirm the mistake by finding a line that the term wrongly rejected or accepted. A missing field passes an
        // exclusion, so require the field.
        var proof = foundNothing
            ? $"{{}} {stages} | {GetAlias(term)}!=\"\"" : $"{{}} {CreateStages(term, parser, excludes: false)}";
        if (FilterTerms.TryParse(proof) is null || await evidence.FindLineAsync(proof) is null) return null;

        var anywhere = $"{{}} {stages}";
        var reason = $"The label {term.Name} hides the field {term.Name} of the lines. To test the field, use LogQL";
        var fields = others.FindAll(other => FilterTerms.Read(other).Name.Length > 0);
        var texts = others.Except(fields).Select(FilterTerms.Read).Select(RegexCorrection.CreateStage);
        var query = await queries.CreateAsync(fields, string.Join(' ', texts.Append(stages)));
        if (query is null) return new FilterAdvice(FilterAdvice.HiddenField, $"{reason}, such as {anywhere}.", []);
        if (foundNothing && query != anywhere && await evidence.FindLineAsync(query) is null) return null;
        return new FilterAdvice(FilterAdvice.HiddenField, $"{reason}.", [query]) { IsQuery = true };
    }
}

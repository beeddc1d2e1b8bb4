using System.CommandLine;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Terminal;

/// <summary>A filter, in one argument or in many. A word with one dash before it is a term, not an option.</summary>
internal sealed class FilterArgument : Argument<string[]>
{
    /// <param name="what">Begins its description.</param>
    /// <param name="terms">What it may have.</param>
    public FilterArgument(string what, string terms = "words, '\"a phrase\"', -word, service=api, or LogQL")
        : base("FILTER")
    {
        Description = $"{what}: {terms}. Without it, all.";
        Arity = ArgumentArity.ZeroOrMore;
    }

    /// <returns>For none <c>{}</c>, which older nodes understand too.</returns>
    public string TextOf(ParseResult parsed) =>
        parsed.GetValue(this) is [_, ..] terms ? string.Join(' ', terms) : "{}";

    /// <returns>Null when it can be understood.</returns>
    public string? FindMistake(ParseResult parsed)
    {
        try
        {
            _ = LogFilter.Parse(TextOf(parsed));
            return null;
        }
        catch (LogQlException malformed)
        {
            return Readable.Line($"filter: {malformed.Message}");
        }
    }
}

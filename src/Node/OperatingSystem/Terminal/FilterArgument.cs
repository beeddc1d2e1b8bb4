using System.CommandLine;
using System.CommandLine.Parsing;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>A log filter on the command line, in one argument or in several. A word with a single leading dash, such as
/// <c>-health</c>, is a term that excludes lines, unless it is an option of the command, such as <c>-v</c>.</summary>
internal sealed class FilterArgument : Argument<string[]>
{
    private readonly Option<bool> _contains = new("--contains")
    {
        Description = "Match words inside longer words too, as grep does.", Arity = ArgumentArity.Zero,
    };

    private readonly Option<bool> _invert = new("-v")
    {
        Description = "Exclude lines that match the next term.", Arity = ArgumentArity.Zero,
    };

    private readonly Option<bool> _ignoreCase = new("-i")
    {
        Description = "Ignore case. Words and phrases always do.", Arity = ArgumentArity.Zero,
    };

    /// <param name="what">The start of the argument's description in the help.</param>
    /// <param name="terms">The kinds of terms that the help lists.</param>
    public FilterArgument(string what, string terms = "words, '\"a phrase\"', -word, service=api, or LogQL")
        : base("FILTER")
    {
        Description = $"{what}: {terms}. Default: all.";
        Arity = ArgumentArity.ZeroOrMore;
    }

    /// <summary>The command searches stored lines, so the filter may name a kind of error.</summary>
    public bool AcceptsErrorKind { get; init; }

    /// <summary>Puts a space before exclusion terms such as <c>-n=5</c> and <c>-timezone</c>, so that they are not
    /// parsed as options. The filter ignores the leading space.</summary>
    public static string KeepAsTerm(string argument) =>
        argument is ['-', 'v' or 'i' or 'f' or 'n' or 'C', '=' or ':', ..]
        || argument.Split('=')[0] is "-contains" or "-timezone" ? $" {argument}" : argument;

    /// <summary>Adds the filter to a command, with the options that change its meaning.</summary>
    public void AddTo(Command command)
    {
        command.Add(this);
        command.Add(_contains);
        command.Add(_invert);
        command.Add(_ignoreCase);
    }

    /// <returns>The filter's text. Without terms it is <c>{}</c>.</returns>
    /// <exception cref="LogQlException">An option cannot be applied to the filter.</exception>
    public string TextOf(ParseResult parsed)
    {
        var terms = ListTerms(parsed);
        var text = terms.Count > 0 ? string.Join(' ', terms) : "{}";
        if (parsed.GetValue(_ignoreCase) && LogFilter.ParseSearch(text).Query is { Stages.Count: > 0 })
            throw new LogQlException(text, 0, "-i does not apply to LogQL: use |~ \"(?i)text\"");
        return parsed.GetValue(_contains) ? LogFilter.ToContains(text) : text;
    }

    /// <summary>The arguments, with <c>-v</c> applied.</summary>
    public List<string> ListTerms(ParseResult parsed)
    {
        var tokens = parsed.GetResult(this)?.Tokens ?? [];
        var (terms, inverts) = (new List<string>(), false);
        foreach (var token in parsed.Tokens)
        {
            inverts |= token.Type == TokenType.Option && token.Value == _invert.Name;
            if (!tokens.Any(term => ReferenceEquals(term, token))) continue;
            terms.Add(inverts ? Invert(token.Value) : token.Value);
            inverts = false;
        }

        // As in grep, -v may also follow its term.
        if (inverts && terms.Count == 0) throw new LogQlException("", 0, "-v needs a term to exclude");
        if (inverts) terms[^1] = Invert(terms[^1]);
        return terms;
    }

    /// <summary>Validates the filter only if an option modifies it. It is for commands that otherwise leave validation
    /// to the node.</summary>
    public string? FindOptionMistake(ParseResult parsed) =>
        parsed.GetValue(_contains) || parsed.GetValue(_invert) || parsed.GetValue(_ignoreCase)
            ? FindMistake(parsed) : null;

    private static string Invert(string term) => term.Trim() switch
    {
        ['{', ..] => throw new LogQlException(term, 0, "-v does not apply to LogQL: use != or !~"),
        [.., not ('"' or '`')] and var text when text.Any(char.IsWhiteSpace) => $"-{LogFilter.Quote(text)}",
        var text => $"-{text}",
    };

    /// <returns>The error message, or null if the filter is valid.</returns>
    public string? FindMistake(ParseResult parsed)
    {
        try
        {
            _ = new LogFilterParser(TextOf(parsed)) { AcceptsErrorKind = AcceptsErrorKind }.Parse();
            return null;
        }
        catch (LogQlException malformed)
        {
            return Readable.Line($"filter: {malformed.Message}");
        }
    }
}

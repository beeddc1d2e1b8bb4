using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using System.Globalization;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>Parses the command line and runs the command. A usage error is printed as one line, followed by a line of
/// usage.</summary>
internal static class CommandLine
{
    private static readonly ParserConfiguration Parsing = new()
    {
        ResponseFileTokenReplacer = null, // "@broker" is a name, not a file of arguments
    };

    /// <summary>Disables option bundling, so that <c>-health</c> in a filter is a term and not <c>-h</c> followed by
    /// more options.</summary>
    private static readonly ParserConfiguration ParsingFilters =
        new() { ResponseFileTokenReplacer = null, EnablePosixBundling = false };

    /// <returns>The exit code.</returns>
    public static Task<int> InvokeAsync(
        RootCommand root, IReadOnlyList<string> arguments, InvocationConfiguration streams,
        CancellationToken cancel = default)
    {
        var command = root.Parse(arguments, Parsing).CommandResult;
        if (TakesFilter(command)) arguments = [.. arguments.Select(FilterArgument.KeepAsTerm)];
        var parsed = root.Parse(
            ForeignFlags.Normalize(arguments, NamesOf(command)), TakesFilter(command) ? ParsingFilters : Parsing);
        if (parsed.Action is HelpAction or GuidedHelp || AsksForVersion(parsed)
            || FindMistake(parsed) is not { } mistake)
            return parsed.InvokeAsync(streams, cancel);
        streams.Error.WriteLine($"weir: {EmbeddedUrls.Redact(mistake)}");
        streams.Error.WriteLine(UsageOf(parsed.CommandResult));
        return Task.FromResult(ExitCodes.Misused);
    }

    private static bool TakesFilter(CommandResult of) => of.Command.Arguments.Any(one => one is FilterArgument);

    private static bool AsksForVersion(ParseResult parsed) =>
        parsed.RootCommandResult.Command.Options.OfType<VersionOption>().Any(option =>
            parsed.GetResult(option) is { Implicit: false });

    /// <returns>The error message, or null if the command line is valid.</returns>
    private static string? FindMistake(ParseResult parsed)
    {
        var of = parsed.CommandResult;
        var isGroup = of.Command.Arguments.Count == 0 && of.Command.Subcommands.Count > 0;
        var commands = of.Command.Subcommands.Select(one => one.Name).ToList();
        // Report a mistyped command before unknown options, because those belong to the command that was meant.
        if (isGroup && parsed.UnmatchedTokens is [var word, ..] && !word.StartsWith('-'))
        {
            var problem = $"{PathOf(of)} has no command {word}";
            var synonym = Array.Find(ListSynonyms(word), commands.Contains);
            return synonym is null ? WithNearest(problem, word, commands) : $"{problem}: did you mean {synonym}?";
        }

        if (FindMissingValue(parsed) is { } missing) return missing;
        if (UnknownOption(parsed) is { } option) return ExplainUnknown(parsed, option);
        if (isGroup && of.Command.Action is null) return $"expected a command: {string.Join(", ", commands)}";
        return parsed.UnmatchedTokens.Count > 0
            ? $"unexpected argument {parsed.UnmatchedTokens[0]} for {PathOf(of)}"
            : parsed.Errors.Count > 0 ? Readable.Line(parsed.Errors[0].Message) : null;
    }

    /// <summary>Lists the Weir commands that correspond to a command of docker, kubectl, systemctl or logcli.</summary>
    private static string[] ListSynonyms(string word) => word switch
    {
        "ps" or "ls" or "list" or "containers" or "pods" or "units" => ["list", "services"],
        "search" or "grep" or "find" or "query" => ["logs"],
        "eval" or "check" => ["validate"],
        "follow" or "watch" => ["tail"],
        _ => [],
    };

    private static string ExplainUnknown(ParseResult parsed, string option)
    {
        var of = parsed.CommandResult;
        var problem = $"{PathOf(of)} has no option {option}";
        var words = parsed.Tokens.Select(token => token.Value).ToList();
        var form = TakesFilter(of) ? LogToolFlags.FindForm(option, words, NamesOf(of)) : null;
        return form is not null ? Readable.Line($"{problem}: use {form}")
            : ForeignFlags.RemedyFor(of.Command.Name, option) ?? WithNearest(problem, option, VisibleNamesOf(of));
    }

    /// <summary>Finds an option whose value is missing, or is not the number that it needs. If the value is missing,
    /// the parser takes the next option as the value.</summary>
    /// <returns>The error message, or null if there is no such option.</returns>
    private static string? FindMissingValue(ParseResult parsed)
    {
        var of = parsed.CommandResult;
        foreach (var option in OptionsOf(of).Where(option => option.Arity.MinimumNumberOfValues > 0))
        {
            if (parsed.GetResult(option) is not { IdentifierToken.Value: var name } given) continue;
            var value = given.Tokens.Count > 0 ? given.Tokens[^1].Value : "";
            if ((option is Option<int> or Option<int?> or Option<long> or Option<double> or Option<double?>)
                && !double.TryParse(value, CultureInfo.InvariantCulture, out _))
                return Readable.Line($"{name} needs a number{(value.Length > 0 ? $", found {value}" : "")}");
            if (value is ['-', '-', ..] && NamesOf(of).Contains(value) && !ForeignFlags.TakesFlags(name))
                return $"{name} needs a value, found {value}";
        }

        return null;
    }

    /// <summary>Finds a word that looks like an option but is unknown. The parser treats it as an argument, or as the
    /// value of the previous option.</summary>
    /// <returns>The option's name without its value, or null if there is none.</returns>
    private static string? UnknownOption(ParseResult parsed)
    {
        var before = "";
        var dashes = TakesFilter(parsed.CommandResult) ? "--" : "-";
        foreach (var token in parsed.Tokens)
        {
            if (token.Type == TokenType.DoubleDash) return null;
            if (token.Type == TokenType.Argument && token.Value.Length > 1
                && token.Value.StartsWith(dashes, StringComparison.Ordinal)
                && !ForeignFlags.TakesFlags(before)) return token.Value.Split('=')[0];
            before = token.Value;
        }

        return null;
    }

    /// <summary>Appends a "did you mean" suggestion to an error. Words of one or two letters get none, because they are
    /// close to everything.</summary>
    public static string WithNearest(string problem, string word, IEnumerable<string> known) =>
        word.Length > 2 && Suggestion.Closest(word, known) is { } nearest
            ? $"{problem}: did you mean {nearest}?" : problem;

    private static string UsageOf(CommandResult of)
    {
        var path = PathOf(of);
        var command = of.Command.Subcommands.Count == 0 ? "" : of.Command.Action is null ? " COMMAND" : " [COMMAND]";
        var arguments = string.Concat(of.Command.Arguments.Select(one =>
            one.Arity.MinimumNumberOfValues > 0 ? $" {NameOf(one)}" : $" [{NameOf(one)}]"));
        return $"usage: {path}{command}{arguments} [options]    (`{path} --help` lists them)";
    }

    private static string NameOf(Argument argument) =>
        argument.Arity.MaximumNumberOfValues > 1 ? $"{argument.Name}..." : argument.Name;

    private static string PathOf(CommandResult of) => of.Parent is CommandResult above
        ? $"{PathOf(above)} {of.Command.Name}" : "weir";

    /// <summary>Every name that an option of a command may be given with.</summary>
    private static HashSet<string> NamesOf(CommandResult of) =>
        [.. OptionsOf(of).SelectMany(option => option.Aliases.Prepend(option.Name))];

    private static IEnumerable<string> VisibleNamesOf(CommandResult of) => OptionsOf(of)
        .Where(option => !option.Hidden).SelectMany(option => option.Aliases.Prepend(option.Name))
        .Where(name => name.StartsWith('-'));

    private static IEnumerable<Option> OptionsOf(CommandResult of)
    {
        for (SymbolResult? at = of; at is CommandResult level; at = at.Parent)
            foreach (var option in level.Command.Options.Where(option => level == of || option.Recursive))
                yield return option;
    }
}

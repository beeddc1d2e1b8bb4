using System.CommandLine;
using System.Globalization;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operate.Search;

/// <summary><c>weir logs timeout --since 1h</c>: finds lines on all nodes. Its exit codes are grep's.</summary>
internal sealed class LogsCommand
{
    private const string WholeWords = "only whole words are matched. To match parts of words, add --contains.";

    /// <summary>How long a terminal waits to learn whether --contains would find more.</summary>
    private static readonly TimeSpan HintTimeMax = TimeSpan.FromSeconds(2);

    private readonly AdminClient.Options _asking = new();

    private readonly FilterArgument _filter = new("Lines to find") { AcceptsErrorKind = true };

    private readonly Option<string?> _since = new("--since")
    {
        Description = "Start of the time range: 15m, now-1h, today, 2026-01-31T08:00:00Z or a Unix timestamp.",
    };

    private readonly Option<string?> _until = new("--until")
    {
        Description = "End of the time range, in the same formats as --since.",
    };

    private readonly Option<string?> _timezone = new("--timezone")
    {
        Description = "Read and print times in this zone instead of UTC: local, Europe/Berlin or +02:00.",
    };

    private readonly Option<string?> _node = new("--node") { Description = "Only lines from this node (name or id)." };

    private readonly Option<string?> _tenant = new("--tenant") { Description = "Only the lines of this tenant." };

    private readonly Option<int> _limit = new("--limit", "-n")
    {
        Description = $"Number of lines to print, up to {SearchLimits.LinesMax}. Selects the newest matches.",
        DefaultValueFactory = _ => SearchLimits.LinesDefault,
    };

    private readonly Option<int> _context = new("--context", "-C")
    {
        Description = "Number of lines from the same source to print before and after each match.",
    };

    private readonly Option<bool> _follow = new("--follow", "-f")
    {
        Description = "Keep printing new lines until Ctrl-C.",
    };

    private readonly Option<bool> _oldest = new("--oldest")
    {
        Description = "Select the oldest matches instead of the newest.", Arity = ArgumentArity.Zero,
    };

    private readonly Option<bool> _entries = new("--entries")
    {
        Description = "Print the whole entry of each match, such as its stack trace. --limit and --context then count "
            + "entries. This is the default in a terminal, except with --json.",
        Arity = ArgumentArity.Zero,
    };

    private readonly Option<bool> _json = new("--json") { Description = "Print one JSON object per line." };

    public static Command Create() => new LogsCommand().Build();

    private Command Build()
    {
        var command = new Command(
            "logs", "Search logs on all nodes, including undelivered lines. Exits with 1 if nothing matches, or 2 if "
                + "the search is incomplete.")
        {
            _since, _until, _timezone, _node, _tenant, _limit, _oldest, _context, _entries, _follow, _json,
        };
        _filter.AddTo(command);
        _asking.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            if (FindMistake(parsed) is not { } mistake)
            {
                return _asking.AskAsync(
                    parsed, (client, token) => RunAsync(parsed, client, token), cancel, ExitCodes.Undecided);
            }

            parsed.InvocationConfiguration.Error.WriteLine($"weir: {mistake}");
            return Task.FromResult(ExitCodes.Misused);
        });
        return command;
    }

    private string? FindMistake(ParseResult parsed) => _filter.FindMistake(parsed) ?? (
        parsed.GetValue(_context) is < 0 or > SearchLimits.ContextMax
            ? $"--context must be a number from 0 to {SearchLimits.ContextMax}"
        : parsed.GetValue(_follow) && (parsed.GetValue(_until) is not null || parsed.GetValue(_context) > 0)
            ? "--follow cannot be combined with --until or --context"
        : parsed.GetValue(_follow) && parsed.GetValue(_oldest) ? "--follow cannot be combined with --oldest"
        : parsed.GetValue(_timezone) is { } zone && SearchTime.FindZone(zone) is null
            ? Readable.Line($"--timezone {zone} is unknown: expected local, a name such as Europe/Berlin, or +02:00")
        : null);

    private async Task<int> RunAsync(ParseResult parsed, AdminClient client, CancellationToken cancel)
    {
        var (filter, node, tenant) = (_filter.TextOf(parsed), parsed.GetValue(_node), parsed.GetValue(_tenant));
        var zone = parsed.GetValue(_timezone) is { } name ? SearchTime.FindZone(name) : null;
        var (since, until) = (parsed.GetValue(_since), parsed.GetValue(_until));
        var skipsStored = parsed.GetValue(_follow) && parsed.GetValue(_limit) == 0;
        var isForward = parsed.GetValue(_oldest);
        var readsEntries = parsed.GetValue(_entries) || (client.Screen.Width is not null && !parsed.GetValue(_json));
        string PathOf(string text) => SearchRoutes.Path + QueryString.Create(new Dictionary<string, string?>
        {
            ["filter"] = text, ["since"] = Resolve(since, zone), ["until"] = Resolve(until, zone),
            ["node"] = node, ["tenant"] = tenant, ["limit"] = Readable.Count(skipsStored ? 1 : parsed.GetValue(_limit)),
            ["direction"] = isForward ? "forward" : null, ["entries"] = readsEntries ? "true" : null,
        }.Where(parameter => parameter.Value is not null));
        var printer = new LinePrinter(client, parsed.GetValue(_json), zone) { ReadsEntries = readsEntries };
        foreach (var note in (parsed.GetValue(_filter) ?? []).Select(ExplainExclusion).OfType<string>())
            printer.Say(note);
        var showsHints = FilterHints.IsInteractive(client);
        Task<bool> AdviseAsync(bool foundNothing) =>
            FilterHints.PrintAsync(client, "logs", _filter.ListTerms(parsed), foundNothing, cancel);
        if (showsHints && zone is null && Array.Find([since, until], LacksZone) is { } time)
            printer.Say($"{time} is read as UTC. For local time, add --timezone local.");
        if (showsHints && parsed.GetValue(_timezone) == "local" && HostTimeZone.IsUtc(zone!))
            printer.Say("the local time zone here is UTC. For another, name it, as in --timezone Europe/Berlin.");
        if (parsed.GetValue(_follow))
        {
            if (showsHints && LogFilter.ToContains(filter) != filter) printer.Say(WholeWords);
            if (showsHints) await AdviseAsync(foundNothing: false);
            return await new LineFollower(client, printer, node, tenant) { SkipsStored = skipsStored }
                .FollowAsync(PathOf(filter), filter, cancel);
        }

        var answer = await client.GetAsync<LinesAnswer>(PathOf(filter), cancel);
        await printer.LearnNamesAsync(answer.Lines, cancel);
        var missing = answer.Searched.Missing.ToList();
        var entries = answer.GroupEntries();
        if (!isForward) entries.Reverse();
        if (parsed.GetValue(_context) is > 0 and var around)
            missing.AddRange(await new ContextPrinter(client, printer, around).PrintAsync(entries, cancel));
        else foreach (var line in entries.SelectMany(entry => entry)) printer.Print(line);
        if (showsHints && answer.Lines is []) printer.Say("found no matching lines.");
        printer.PrintNotes(answer.Searched with { Missing = [.. missing.Distinct()] });
        printer.PrintLimits(answer, isForward);
        if (node is not null && answer is { Lines: [], Searched.Nodes: > 1 })
            printer.Say("a writer's stored lines belong to a node only if their label host has the node's name.");
        var isEmpty = answer.Lines is [];
        var hasAdvice = false;
        if (showsHints || isEmpty) hasAdvice = await AdviseAsync(isEmpty);
        if (showsHints && !hasAdvice && FindGrepHint(filter, isEmpty) is { } habit) printer.Say(habit);
        if (showsHints && LogFilter.ToContains(filter) is var wider && wider != filter
            && await FindContainsHintAsync(client, PathOf(wider), answer, cancel) is { } hint) printer.Say(hint);
        return missing.Count > 0 ? ExitCodes.Undecided : answer.Lines.Count > 0 ? ExitCodes.Done : ExitCodes.Failed;
    }

    /// <summary>Warns about a term such as <c>-n1</c>, which is almost always a mistyped option and not an exclusion.
    /// Scripts get this warning too.</summary>
    private static string? ExplainExclusion(string term) =>
        term is ['-', ('n' or 'C' or 'A' or 'B' or 'm') and var letter, _, ..] && term[2..].All(char.IsAsciiDigit)
            ? $"{term} is not an option: it excludes lines with the word {term[1..]}. "
                + $"Did you mean -{(letter is 'n' or 'm' ? 'n' : 'C')} {term[2..]}?"
            : null;

    /// <summary>Explains grep syntax that is valid in a filter but has another meaning there.</summary>
    private static string? FindGrepHint(string filter, bool isEmpty)
    {
        if (filter.StartsWith('{')) return null;
        if (Array.Find(filter.Split(' '), term => term is ['-', var one] && char.IsAsciiLetter(one)) is { } option)
            return $"{option} is not an option: it excludes lines with the word {option[1]}.";
        if (!isEmpty || filter.Contains('~')) return null;
        var terms = filter.Split(' ');
        return Array.Exists(terms, term => term.Contains('=') && !term.StartsWith("level", StringComparison.Ordinal))
            ? "name=value matches the whole value. For a part, use name=~\".*part.*\"." : null;
    }

    private static SearchTime? Parse(string? time, TimeZoneInfo? zone) =>
        time is null ? null : SearchTime.Parse(time, TimeProvider.System.GetUtcNow(), zone ?? TimeZoneInfo.Utc);

    private static bool LacksZone(string? time) => Parse(time, null)?.Kind == SearchTimeKind.WallClock;

    /// <summary>Converts an absolute time to Unix nanoseconds. A relative time is passed unchanged, so that the node's
    /// clock resolves it.</summary>
    private static string? Resolve(string? time, TimeZoneInfo? zone) =>
        Parse(time, zone) is { Kind: not SearchTimeKind.Relative } known
            ? known.Nanoseconds.ToString("D19", CultureInfo.InvariantCulture) : time;

    /// <param name="path">The same search with --contains.</param>
    /// <returns>Null when that search finds no other lines.</returns>
    private static async Task<string?> FindContainsHintAsync(
        AdminClient client, string path, LinesAnswer shown, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(HintTimeMax);
        try
        {
            var wider = await client.GetAsync<LinesAnswer>(path, timeout.Token);
            var more = wider.GroupEntries().Select(entry => entry[0])
                .ExceptBy(shown.Lines.Select(KeyOf), KeyOf).Count();
            return more == 0 ? wider.HasMore ? WholeWords : null
                : $"only whole words were matched. --contains finds {(wider.HasMore ? "at least " : "")}{more} more.";
        }
        catch (Exception failure)
            when (failure is OperationCanceledException or AdminRefusalException or HttpRequestException)
        {
            return WholeWords;
        }

        static (string, string, string) KeyOf(LineAnswer line) => (line.Timestamp, line.Node, line.Line);
    }
}

using System.CommandLine;
using System.Globalization;
using Weir.Node.Operations.Requests;
using Weir.Node.Terminal;

namespace Weir.Node.Operations.Search;

/// <summary><c>weir logs timeout --since 1h</c>: finds lines on all nodes. Its exit codes are grep's.</summary>
internal sealed class LogsCommand
{
    private readonly AdminClient.Options _asking = new();

    private readonly FilterArgument _filter = new("Which lines");

    private readonly Option<string?> _since = new("--since")
    {
        Description = "From when on: 15m, 2d, or a time such as 2026-01-31T08:00:00Z. Without it, all that is kept.",
    };

    private readonly Option<string?> _until = new("--until") { Description = "Up to when, written as --since." };

    private readonly Option<string?> _node = new("--node") { Description = "Search this node alone: its name or id." };

    private readonly Option<string?> _tenant = new("--tenant") { Description = "Only the lines of this tenant." };

    private readonly Option<int> _limit = new("--limit")
    {
        Description = $"Print the newest so many lines, {SearchLimits.LinesMax} at most.",
        DefaultValueFactory = _ => SearchLimits.LinesDefault,
    };

    private readonly Option<int> _context = new("--context")
    {
        Description = "Also print so many lines of the same source before and after each one.",
    };

    private readonly Option<bool> _follow = new("--follow")
    {
        Description = "Then print new lines as they are read, until Ctrl-C.",
    };

    private readonly Option<bool> _json = new("--json") { Description = "Print JSON, an object a line." };

    public static Command Create() => new LogsCommand().Build();

    private Command Build()
    {
        var command = new Command(
            "logs", "Find lines on all nodes, also those that still wait. Exit code 1: none; 2: not all was searched.")
        {
            _filter, _since, _until, _node, _tenant, _limit, _context, _follow, _json,
        };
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
            ? $"--context takes a number from 0 to {SearchLimits.ContextMax}"
        : parsed.GetValue(_follow) && (parsed.GetValue(_until) is not null || parsed.GetValue(_context) > 0)
            ? "--follow goes with neither --until nor --context: leave one out"
        : null);

    private async Task<int> RunAsync(ParseResult parsed, AdminClient client, CancellationToken cancel)
    {
        var (filter, node, tenant) = (_filter.TextOf(parsed), parsed.GetValue(_node), parsed.GetValue(_tenant));
        var path = SearchRoutes.Path + QueryString.Create(new Dictionary<string, string?>
        {
            ["filter"] = filter, ["since"] = parsed.GetValue(_since), ["until"] = parsed.GetValue(_until),
            ["node"] = node, ["tenant"] = tenant,
            ["limit"] = parsed.GetValue(_limit).ToString(CultureInfo.InvariantCulture),
        }.Where(parameter => parameter.Value is not null));
        var printer = new LinePrinter(client, parsed.GetValue(_json));
        if (parsed.GetValue(_follow))
            return await new LineFollower(client, printer, node, tenant).FollowAsync(path, filter, cancel);

        var answer = await client.GetAsync<LinesAnswer>(path, cancel);
        var missing = answer.Searched.Missing.ToList();
        if (parsed.GetValue(_context) is > 0 and var around)
            missing.AddRange(await new ContextPrinter(client, printer, around).PrintAsync(answer.Lines, cancel));
        else foreach (var line in answer.Lines.Reverse()) printer.Print(line);
        printer.PrintNotes(answer with { Searched = answer.Searched with { Missing = [.. missing.Distinct()] } });
        return missing.Count > 0 ? ExitCodes.Undecided : answer.Lines.Count > 0 ? ExitCodes.Done : ExitCodes.Failed;
    }
}

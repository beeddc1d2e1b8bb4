using System.CommandLine;
using System.Globalization;
using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Grouping;

namespace Weir.Node.Operate.Patterns;

/// <summary><c>weir patterns</c> shows which messages make up the log volume, and can print a stage that reduces one of
/// them.</summary>
internal sealed class PatternsCommand
{
    private readonly AdminClient.Options _asking = new();
    private readonly FilterArgument _filter = new("Lines to group");

    private readonly Option<string?> _since = new("--since")
    {
        Description = "Start of the period: 15m, 2d, or a time such as 2026-01-31T08:00:00Z. Default: one hour.",
    };

    private readonly Option<string?> _until = new("--until") { Description = "End of the period. Default: now." };
    private readonly Option<string?> _node = new("--node") { Description = "Only lines from this node (name or id)." };
    private readonly Option<string?> _tenant = new("--tenant") { Description = "Only the lines of this tenant." };
    private readonly Option<bool> _live = new("--live") { Description = "Use a live sample, not stored lines." };

    private readonly Option<string?> _seconds = new("--seconds")
    {
        Description = $"Length of a live sample, {PatternScan.SampleSecondsMax} at most. Default: 5.",
    };

    private readonly Option<int> _limit = new("--limit", "-n")
    {
        Description = "Number of patterns to list. The rest is shown as \"other\".",
        DefaultValueFactory = _ => PatternReport.LimitDefault,
    };

    private readonly Option<string?> _drop = new("--drop")
    {
        Description = "Print a stage that drops this pattern, and measure its saving.", HelpName = "ID",
    };

    private readonly Option<string?> _sample = new("--sample")
    {
        Description = "Print a stage that samples this pattern, and measure its saving.", HelpName = "ID",
    };

    private readonly Option<double> _keep = new("--keep")
    {
        Description = "Share of the lines that --sample keeps.", DefaultValueFactory = _ => 0.1,
    };

    private readonly Option<string?> _file = new("--file")
    {
        Description = "Read this file instead of asking a node; - is standard input.",
    };

    private readonly Option<bool> _ids = new("--ids") { Description = "With --file: print each line's pattern id." };
    private readonly Option<bool> _json = new("--json") { Description = "Print JSON." };

    public static Command Create() => new PatternsCommand().Build();

    private Command Build()
    {
        var command = new Command("patterns",
            "Find noisy logs by grouping lines into patterns. Patterns are ranked by bytes.")
        {
            _since, _until, _node, _tenant, _live, _seconds, _limit, _drop, _sample, _keep, _file, _ids, _json,
        };
        _filter.AddTo(command);
        _asking.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            if ((_filter.FindMistake(parsed) ?? FindMistake(parsed)) is { } mistake)
            {
                parsed.InvocationConfiguration.Error.WriteLine($"weir: {mistake}");
                return Task.FromResult(ExitCodes.Misused);
            }

            // Read the file in a separate task, so that Ctrl-C also ends a read that blocks on a pipe.
            return parsed.GetValue(_file) is { } path ? Task.Run(() => ReadFile(parsed, path, cancel), cancel)
                : _asking.AskAsync(
                    parsed, (client, token) => AskAsync(parsed, client, token), cancel, ExitCodes.Undecided);
        });
        return command;
    }

    private string? FindMistake(ParseResult parsed)
    {
        bool Has(Option option) => parsed.GetResult(option) is { Implicit: false };
        string? FindConflict(Option option, params Option[] others) =>
            Has(option) && Array.Find(others, Has) is { } other
                ? $"{option.Name} cannot be combined with {other.Name}" : null;
        if (parsed.GetValue(_limit) is < 1 or > PatternTable.PatternsMax)
            return $"--limit must be between 1 and {PatternTable.PatternsMax}";
        if (parsed.GetValue(_keep) is not (> 0 and < 1)) return "--keep must be above 0 and below 1, such as 0.1";
        if (parsed.GetValue(_file) is "") return "--file needs a path, or - for standard input";
        if (Has(_keep) && !Has(_sample)) return "--keep requires --sample";
        if (Has(_ids) && !Has(_file)) return "--ids requires --file";
        return FindConflict(_file, _since, _until, _node, _tenant, _live, _seconds) ?? FindConflict(_drop, _sample)
            ?? FindConflict(_ids, _drop, _sample, _json) ?? FindConflict(_live, _since, _until);
    }

    private int ReadFile(ParseResult parsed, string path, CancellationToken cancel)
    {
        var (streams, id) = (parsed.InvocationConfiguration, GetId(parsed));
        var printer = new PatternPrinter(Screen.Of(streams.Output), streams.Error, parsed.GetValue(_json));
        try
        {
            using var input = LogInput.Open(path, isReadTwice: id is not null || parsed.GetValue(_ids));
            var file = new FilePatterns(input, LogFilter.Parse(_filter.TextOf(parsed)), cancel);
            var answer = file.Group().List(GetLimit(parsed));
            if (parsed.GetValue(_ids))
            {
                file.PrintIds(streams.Output);
                return ExitCodes.Done;
            }

            return id is null ? printer.Print(answer)
                : FindStage(parsed, answer) is { } stage ? printer.Print(file.Measure(stage))
                : printer.PrintUnknown(id, answer.Basis);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            streams.Error.WriteLine(Readable.Line($"weir: cannot read {path}: {failure.Message}"));
            return ExitCodes.Undecided;
        }
    }

    private async Task<int> AskAsync(ParseResult parsed, AdminClient client, CancellationToken cancel)
    {
        var printer = new PatternPrinter(client.Screen, client.Errors, parsed.GetValue(_json));
        var query = QueryString.Create(new Dictionary<string, string?>
        {
            ["filter"] = _filter.TextOf(parsed), ["since"] = parsed.GetValue(_since),
            ["until"] = parsed.GetValue(_until), ["node"] = parsed.GetValue(_node),
            ["tenant"] = parsed.GetValue(_tenant), ["source"] = parsed.GetValue(_live) ? "live" : null,
            ["seconds"] = parsed.GetValue(_seconds),
        }.Where(parameter => parameter.Value is not null));
        var answer = await client.GetAsync<PatternsAnswer>(
            PatternRoutes.Path + query.Add("limit", Readable.Count(GetLimit(parsed))), cancel);
        if (GetId(parsed) is not { } id) return printer.Print(answer);
        if (FindStage(parsed, answer) is not { } stage) return printer.PrintUnknown(id, answer.Basis);
        query = query.Add("id", id).Add("expression", stage.Expression)
            .Add("keep", stage.Keep.ToString(CultureInfo.InvariantCulture));
        var exitCode = printer.Print(await client.GetAsync<StageAnswer>(PatternRoutes.StagePath + query, cancel));
        await BuiltInHint.PrintAsync(client, cancel);
        return exitCode;
    }

    private string? GetId(ParseResult parsed) => parsed.GetValue(_drop) ?? parsed.GetValue(_sample);

    private int GetLimit(ParseResult parsed) =>
        GetId(parsed) is null ? parsed.GetValue(_limit) : PatternTable.PatternsMax;

    private ReductionStage? FindStage(ParseResult parsed, PatternsAnswer answer) =>
        answer.Patterns.FirstOrDefault(one => one.Id == GetId(parsed)) is { } pattern
            ? new(pattern.Id, pattern.Expression, parsed.GetValue(_sample) is null ? 0 : parsed.GetValue(_keep)) : null;
}

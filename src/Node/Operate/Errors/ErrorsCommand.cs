using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Operate.Errors;

/// <summary><c>weir errors</c> lists errors grouped by their cause, or shows the latest entry of one kind.</summary>
internal sealed class ErrorsCommand
{
    private readonly AdminClient.Options _asking = new();

    private readonly FilterArgument _filter = new("The id of one kind, or the errors to group")
    {
        AcceptsErrorKind = true,
    };

    private readonly Option<string?> _since = new("--since")
    {
        Description = "Start of the period: 15m, 7d, or a time such as 2026-01-31T08:00:00Z. Default: 24 hours.",
    };

    private readonly Option<string?> _until = new("--until") { Description = "End of the period. Default: now." };
    private readonly Option<string?> _node = new("--node") { Description = "Only errors from this node (name or id)." };
    private readonly Option<string?> _tenant = new("--tenant") { Description = "Only the errors of this tenant." };
    private readonly Option<bool> _live = new("--live") { Description = "Use a live sample, not stored lines." };

    private readonly Option<string?> _seconds = new("--seconds")
    {
        Description = $"Length of a live sample, {PatternScan.SampleSecondsMax} at most. Default: 5.",
    };

    private readonly Option<int?> _limit = new("--limit", "-n")
    {
        Description = $"Number of kinds to list. Default: {ErrorRoutes.LimitDefault}, or with --json "
            + $"{ErrorRoutes.LimitMax}.",
    };

    private readonly Option<bool> _json = new("--json") { Description = "Print one JSON object for each kind." };

    public static Command Create() => new ErrorsCommand().Build();

    private Command Build()
    {
        var command = new Command(
            "errors", "Show what broke, by grouping errors by their cause. With an id, show the latest entry of that "
                + "kind. Exits with 1 if there are none, or 2 if the result is partial.")
        {
            _since, _until, _node, _tenant, _live, _seconds, _limit, _json,
        };
        _filter.AddTo(command);
        _asking.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            if ((_filter.FindMistake(parsed) ?? FindMistake(parsed)) is not { } mistake)
            {
                return _asking.AskAsync(
                    parsed, (client, token) => AskAsync(parsed, client, token), cancel, ExitCodes.Undecided);
            }

            parsed.InvocationConfiguration.Error.WriteLine($"weir: {mistake}");
            return Task.FromResult(ExitCodes.Misused);
        });
        return command;
    }

    private string? FindMistake(ParseResult parsed)
    {
        if (parsed.GetValue(_limit) is < 1 or > ErrorRoutes.LimitMax)
            return $"--limit must be between 1 and {ErrorRoutes.LimitMax}";
        var hasPeriod = (parsed.GetValue(_since) ?? parsed.GetValue(_until)) is not null;
        return parsed.GetValue(_live) && hasPeriod ? "--live cannot be combined with --since or --until" : null;
    }

    private async Task<int> AskAsync(ParseResult parsed, AdminClient client, CancellationToken cancel)
    {
        var filter = _filter.TextOf(parsed);
        var first = filter.Split(' ')[0];
        var id = ErrorKindId.TryParse(first, out _) ? first : null;
        var isJson = parsed.GetValue(_json);
        var limit = parsed.GetValue(_limit) ?? (isJson ? ErrorRoutes.LimitMax : ErrorRoutes.LimitDefault);
        var query = QueryString.Create(new Dictionary<string, string?>
        {
            ["filter"] = id is null ? filter : filter[id.Length..], ["id"] = id, ["since"] = parsed.GetValue(_since),
            ["until"] = parsed.GetValue(_until), ["node"] = parsed.GetValue(_node),
            ["tenant"] = parsed.GetValue(_tenant), ["source"] = parsed.GetValue(_live) ? "live" : null,
            ["seconds"] = parsed.GetValue(_seconds), ["limit"] = Readable.Count(limit),
        }.Where(parameter => parameter.Value is not null));
        var answer = await client.GetAsync<ErrorsAnswer>(ErrorRoutes.Path + query, cancel);
        var names = new ServiceNames();
        foreach (var kind in answer.Errors) names.Add(kind.Service, kind.Scope);
        if (!isJson && answer.Errors.Any(kind => kind.Scope is not null)) await names.AddListedAsync(client, cancel);
        var exitCode = new ErrorPrinter(client.Screen, client.Errors, isJson, names).Print(answer, id, filter);
        if (id is null && (answer.Errors.Count == 0 || FilterHints.IsInteractive(client)))
            await FilterHints.PrintAsync(client, "errors", _filter.ListTerms(parsed), answer.Errors.Count == 0, cancel);
        return exitCode;
    }
}

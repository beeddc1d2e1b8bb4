using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Operate.Series;

/// <summary><c>weir series</c> shows which metrics have the most series, and can print a rule that drops some of
/// them.</summary>
internal sealed class SeriesCommand
{
    private readonly AdminClient.Options _asking = new();

    private readonly Argument<string?> _metric = new("metric")
    {
        Description = "Show the labels of this metric, by number of values.", Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _by = new("--by")
    {
        Description = "Group by tenant, node, or a label such as job. For a label named node, use label:node. "
            + "Default: metric.",
    };

    private readonly Option<string?> _drop = new("--drop")
    {
        Description = "Print a rule that drops the matching metrics, and measure its saving.", HelpName = "REGEX",
    };

    private readonly Option<string?> _node = new("--node") { Description = "Only series from this node (name or id)." };
    private readonly Option<string?> _tenant = new("--tenant") { Description = "Only the series of this tenant." };

    private readonly Option<int> _seconds = new("--seconds")
    {
        Description = "Longest time to observe.", DefaultValueFactory = _ => SeriesLimits.SecondsMax,
    };

    private readonly Option<int?> _limit = new("--limit", "-n")
    {
        Description = $"Rows per destination and tenant. Default: {SeriesLimits.RowsDefault}, or all with --json.",
    };

    private readonly Option<bool> _json = new("--json") { Description = "Print JSON." };

    public static Command Create() => new SeriesCommand().Build();

    private Command Build()
    {
        var command = new Command("series",
            "Find the metrics with the most series. Observes remote write for one scrape interval.")
        {
            _metric, _by, _drop, _node, _tenant, _seconds, _limit, _json,
        };
        _asking.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            if (FindMistake(parsed) is not { } mistake)
            {
                return _asking.AskAsync(
                    parsed, (client, token) => AskAsync(parsed, client, token), cancel, ExitCodes.Undecided);
            }

            parsed.InvocationConfiguration.Error.WriteLine(Readable.Line($"weir: {mistake}"));
            return Task.FromResult(ExitCodes.Misused);
        });
        return command;
    }

    private string? FindMistake(ParseResult parsed)
    {
        if (parsed.GetValue(_limit) is < 1 or > SeriesLimits.RowsMax)
            return $"--limit must be between 1 and {SeriesLimits.RowsMax}";
        if (parsed.GetValue(_seconds) is < 1 or > SeriesLimits.SecondsMax)
            return $"--seconds must be between 1 and {SeriesLimits.SecondsMax}";
        if (parsed.GetValue(_metric) is ['-', ..] option) return $"unknown option {option}: see `weir series --help`";
        if (parsed.GetValue(_drop) is not { } drop) return null;
        if (parsed.GetValue(_by) is not null || parsed.GetValue(_metric) is not null)
            return "--drop cannot be combined with --by or a metric";
        if (drop.Length == 0) return "--drop needs a metric name or a regular expression, such as 'node_scrape_.*'";
        return GoRegex.TryCompileAnchored(drop, out _, out var error)
            ? null : $"--drop: {error}; expected a regular expression such as 'node_scrape_.*'";
    }

    private async Task<int> AskAsync(ParseResult parsed, AdminClient client, CancellationToken cancel)
    {
        var isJson = parsed.GetValue(_json);
        var limit = parsed.GetValue(_limit) ?? (isJson ? SeriesLimits.RowsMax : SeriesLimits.RowsDefault);
        var query = QueryString.Create(new Dictionary<string, string?>
        {
            ["metric"] = parsed.GetValue(_metric), ["by"] = parsed.GetValue(_by), ["drop"] = parsed.GetValue(_drop),
            ["node"] = parsed.GetValue(_node), ["tenant"] = parsed.GetValue(_tenant), ["progress"] = "true",
            ["seconds"] = Readable.Count(parsed.GetValue(_seconds)), ["limit"] = Readable.Count(limit),
        }.Where(parameter => parameter.Value is not null));
        var printer = new SeriesPrinter(client.Screen, client.Errors, isJson);
        return printer.Print(await ReadAsync(client, SeriesRoutes.Path + query, printer, cancel));
    }

    private static async Task<SeriesAnswer> ReadAsync(
        AdminClient client, string path, SeriesPrinter printer, CancellationToken cancel)
    {
        try
        {
            return JsonText.Read<SeriesAnswer>(await ProgressEvents.ReadAsync(
                client, path, json => printer.ShowProgress(JsonText.Read<SeriesProgress>(json)), cancel));
        }
        finally
        {
            printer.EndProgress();
        }
    }
}

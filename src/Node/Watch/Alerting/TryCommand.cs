using System.CommandLine;
using System.Globalization;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Alerting;

/// <summary><c>weir alerts try FILE</c>: evaluates rules in this process, on the lines that a search finds. It changes
/// nothing on the nodes, and notifies nobody.</summary>
internal sealed class TryCommand(AdminClient client, string? tenant, long from, long to, CancellationToken cancel)
{
    private const int AlertsShownMax = 20;

    private long _from = from;
    private bool _isIncomplete;

    public static Command Create(AdminClient.Options options)
    {
        var file = new Argument<string>("file")
        {
            Description = "A rule file, a folder of them, or a *.alloy file with an alerting block.",
        };
        var since = new Option<string>("--since")
        {
            Description = "Start of the time range, as for `weir logs`.", DefaultValueFactory = _ => "24h",
        };
        var until = new Option<string>("--until")
        {
            Description = "End of the time range.", DefaultValueFactory = _ => "now",
        };
        var tenant = new Option<string?>("--tenant") { Description = "Only the lines of this tenant." };
        var command = new Command("try", "Run rules over stored lines, and print when they would have fired. Exits "
            + "with 1 if a rule is invalid, or 2 if lines are missing.") { file, since, until, tenant };
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, (client, token) =>
        {
            var now = TimeProvider.System.GetUtcNow();
            var start = SearchTime.Parse(parsed.GetValue(since)!, now, TimeZoneInfo.Utc)?.Nanoseconds;
            var end = SearchTime.Parse(parsed.GetValue(until)!, now, TimeZoneInfo.Utc)?.Nanoseconds;
            if (start < end)
            {
                var trial = new TryCommand(client, parsed.GetValue(tenant), start.Value, end.Value, token);
                return trial.RunAsync(parsed.GetValue(file)!);
            }

            client.Errors.WriteLine(start is null ? $"weir: --since {SearchTime.Expected}"
                : end is null ? $"weir: --until {SearchTime.Expected}" : "weir: --since must be earlier than --until");
            return Task.FromResult(ExitCodes.Misused);
        }, cancel, ExitCodes.Undecided));
        return command;
    }

    private static long ToMilliseconds(long nanoseconds) => nanoseconds / UnixNanoseconds.PerMillisecond;

    private static string FormatTime(long milliseconds) => $"{DateTimeOffset.FromUnixTimeMilliseconds(milliseconds):u}";

    private async Task<int> RunAsync(string path)
    {
        if (ReadOptions(path) is not { } options) return ExitCodes.Failed;
        var tenants = tenant is null || options.Tenants.Count > 0 ? options.Tenants : [tenant];
        var settings = new AlertSettings(options with { Receivers = [], Tenants = tenants }, _ => null, null);
        foreach (var fault in settings.Faults.Where(one => one.Kind != NotificationFaults.Unrouted)) Say(fault.Cause);
        var isInvalid = settings.Faults.Exists(fault => fault.Kind == AlertFaults.RuleInvalid);
        if (settings.Rules.Count == 0)
        {
            Say($"{path} has no valid alerting rule");
            return ExitCodes.Failed;
        }

        if (!await FindStartAsync()) return ExitCodes.Undecided;
        client.Screen.WriteLine($"Lines from {FormatTime(ToMilliseconds(_from))} to {FormatTime(ToMilliseconds(to))}.");
        foreach (var rule in settings.Rules) await TryAsync(rule);
        return isInvalid ? ExitCodes.Failed : _isIncomplete ? ExitCodes.Undecided : ExitCodes.Done;
    }

    /// <returns>Null if the configuration is invalid; its errors have then been printed.</returns>
    private AlertingOptions? ReadOptions(string path)
    {
        if (!path.EndsWith(".alloy", StringComparison.Ordinal)) return new AlertingOptions { RuleFiles = [path] };
        var read = new ConfigurationReader(Stability.Experimental, new ConfigurationFormat()).ReadPath(path);
        foreach (var error in read.Errors) client.Errors.WriteLine(error);
        return read.Plans is null ? null
            : read.Plans.FirstOrDefault(plan => plan.Name == AlertingOptions.BlockName)?.Preview() as AlertingOptions
                ?? new AlertingOptions();
    }

    /// <summary>Moves the start to the oldest stored line, because before it every service would seem absent.</summary>
    /// <returns>False if there is no line.</returns>
    private async Task<bool> FindStartAsync()
    {
        var first = await SearchAsync("", 0, limit: 1);
        var reach = first.Searched;
        if (reach.IsHostAlone) NoteGap("only this host was searched; for the fleet, use an operator token");
        if (reach.Stores == 0)
            NoteGap($"no node keeps delivered lines. To keep a copy, start Weir with {OwnPod.StoreCopySetting}");
        else if (reach.Stores < reach.Nodes)
            Say($"{reach.Nodes - reach.Stores} of {reach.Nodes} nodes keep no copy of delivered lines");
        if (first.Lines is [var oldest, ..]) _from = Math.Max(_from, oldest.ReadTime());
        else Say($"no stored line was found{string.Concat(reach.Missing.Select(reason => $"; {reason}"))}");
        return first.Lines.Count > 0;
    }

    private async Task TryAsync(AlertRule rule)
    {
        IRuleReplay replay = rule.IsNew ? new KindReplay(rule, ToMilliseconds(_from))
            : new RuleReplay([rule], ToMilliseconds(_from));
        var lines = new StoredLines((filter, start) => SearchAsync(filter, start, SearchLimits.LinesMax));
        var cut = await lines.ReadAsync(rule.Expression.Counters.Select(StoredLines.CreateFilter), _from, replay.Add);
        var end = ToMilliseconds(cut ?? to);
        // Show only the alerts of --tenant. The lines of the rule's other tenants were not read, so they would seem
        // absent.
        Print(rule, replay.Finish(end).FindAll(alert => tenant is null || alert.Tenant == tenant));
        if (cut is not null)
        {
            NoteGap($"{rule.Name} selects more than {Amount.Of(StoredLines.LinesMax, "line")}, and was tried only "
                + $"until {FormatTime(end)}; use a later --since");
        }

        foreach (var gap in lines.Gaps.Concat(replay.Faults.Select(fault => fault.Cause)))
            NoteGap($"{rule.Name}: {gap}");
    }

    private void Print(AlertRule rule, List<AlertRecord> alerts)
    {
        var outcome = alerts.Count == 0 ? "not have fired" : $"have fired {Amount.Of(alerts.Count, "time")}";
        client.Screen.WriteLine(Readable.Line($"{rule.Name} would {outcome}."));
        if (rule.IsNew)
        {
            client.Screen.WriteLine("It learns in the first hour of these lines, and of each service.");
            NewErrorText.PrintTried([.. alerts.TakeLast(AlertsShownMax)], client.Screen);
        }
        else if (alerts.Count > 0) PrintIncidents(alerts);
        if (alerts.Count > AlertsShownMax)
            client.Screen.WriteLine($"These are the last {AlertsShownMax}. --until shows earlier ones.");
    }

    private void PrintIncidents(List<AlertRecord> alerts)
    {
        var table = new TextTable(
            new Column("fired") { IsWhole = true }, new Column("resolved") { IsWhole = true }, "labels")
        {
            Wraps = true,
        };
        foreach (var alert in alerts.TakeLast(AlertsShownMax))
        {
            table.Add(FormatTime(alert.FiredAt), alert.ResolvedAt > 0 ? FormatTime(alert.ResolvedAt) : "still firing",
                AlertsCommand.FormatLabels(alert.Labels));
        }

        table.Print(client.Screen);
    }

    private Task<LinesAnswer> SearchAsync(string filter, long start, int limit) => client.GetAsync<LinesAnswer>(
        SearchRoutes.Path + QueryString.Create(new Dictionary<string, string?>
        {
            ["filter"] = filter, ["tenant"] = tenant ?? "", ["direction"] = "forward",
            ["since"] = start.ToString("D19", CultureInfo.InvariantCulture),
            ["until"] = to.ToString("D19", CultureInfo.InvariantCulture),
            ["limit"] = limit.ToString(CultureInfo.InvariantCulture),
        }), cancel);

    private void NoteGap(string reason)
    {
        _isIncomplete = true;
        Say(reason);
    }

    private void Say(string note) => client.Errors.WriteLine(Readable.Line($"weir: {note}"));
}

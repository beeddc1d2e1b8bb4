using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Operate.Ledger;

/// <summary><c>weir audit</c> checks that the endpoints have all lines that were sent to them.</summary>
internal static class AuditCommand
{
    private const string ClearLine = "\r\e[K";

    /// <summary>Progress events arrive every 2 s. If the output is not a terminal, only every fifth is
    /// printed.</summary>
    private const int EventsPerLogLine = 5;

    /// <summary>The minimum age at which a missing hour may be explained by Loki's retention. Newer lines are still in
    /// the ingesters, where no retention applies.</summary>
    private static readonly TimeSpan RetainedMin = TimeSpan.FromHours(3);

    public static Command Create()
    {
        var options = new AdminClient.Options();
        var selector = new FilterArgument("Which streams", """labels as app=shop, or a selector as {app="shop"}""");
        var since = SinceOption.Create();
        var until = SinceOption.CreateUntil();
        var lines = new Option<bool>("--lines")
        {
            Description = "Compare the timestamps of the lines, even where the counts match. This finds a lost line "
                + "that another one hides.",
        };
        var timeout = new Option<string>("--timeout")
        {
            Description = "Stop after this time, and print a partial result.", DefaultValueFactory = _ => "2m",
        };
        var json = new Option<bool>("--json") { Description = "Print the API response as JSON." };
        var command = new Command(
            "audit", "Check that Loki has every line exactly once. Exit code 1: it does not; 2: it cannot tell.")
        {
            selector, since, until, lines, timeout, json,
        };
        options.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var code = ExitCodes.Undecided;
            var asked = await options.AskAsync(parsed, async (client, token) =>
            {
                var answer = await ReadAsync(client,
                    $"{AuditRoutes.Path}?selector={Uri.EscapeDataString(selector.TextOf(parsed))}"
                    + $"&since={Uri.EscapeDataString(parsed.GetValue(since)!)}"
                    + (parsed.GetValue(until) is { } end ? $"&until={Uri.EscapeDataString(end)}" : "")
                    + $"&timeout={Uri.EscapeDataString(parsed.GetValue(timeout)!)}&progress=true"
                    + (parsed.GetValue(lines) ? "&lines=true" : ""), token);
                if (parsed.GetValue(json)) client.Output.WriteLine(JsonText.Write(answer));
                else Print(answer, client.Screen);
                if (!parsed.GetValue(json) && parsed.GetValue(until) is not null)
                    SinceOption.PrintPeriod(answer.Since, answer.Until, client.Screen);
                SuggestedCommand[] suggested = [CommandCatalogue.Ledger, CommandCatalogue.Audit];
                var problems = client.Screen.Abridge(answer.Problems, answer.Absences)
                    .Select(text => client.Screen.Caller.AddToMessage(text, suggested));
                foreach (var problem in problems) client.Errors.WriteLine(Readable.Line($"weir: {problem}"));
                code = answer.GetExitCode();
                return ExitCodes.Done;
            }, cancel);
            return asked == ExitCodes.Done ? code : ExitCodes.Undecided;
        });
        return command;
    }

    private static async Task<AuditAnswer> ReadAsync(AdminClient client, string path, CancellationToken cancel)
    {
        var isTerminal = FilterHints.IsInteractive(client);
        var events = 0;
        try
        {
            return JsonText.Read<AuditAnswer>(await ProgressEvents.ReadAsync(client, path, ShowProgress, cancel));
        }
        catch (JsonException malformed)
        {
            throw new AdminRefusalException($"the response is not the result of an audit: {malformed.Message}");
        }
        finally
        {
            if (isTerminal && events > 0) client.Errors.Write(ClearLine);
        }

        void ShowProgress(byte[] json)
        {
            var progress = JsonText.Read<AuditProgress>(json);
            var text = $"Auditing: {progress.Done} of {progress.Planned} queries done";
            events++;
            if (isTerminal) client.Errors.Write(ClearLine + text);
            else if (events % EventsPerLogLine == 0) client.Errors.WriteLine(text);
        }
    }

    private static void Print(AuditAnswer answer, Screen screen)
    {
        if (answer.Findings.Count > 0)
        {
            var hasNames = answer.Findings.Any(finding => finding.EndpointName is not null);
            var table = new TextTable(
                new Column("hour") { IsWhole = true }, new Column("stream") { Wanted = 40 },
                new Column("tenant") { LeftOut = 2 }, new Column("endpoint") { LeftOut = hasNames ? 0 : 1 }, "sent",
                new Column("lacking") { IsWhole = true }, new Column("doubled") { IsWhole = true });
            foreach (var one in answer.Findings)
            {
                table.Add(
                    one.Hour.ToString("yyyy-MM-dd'T'HH:mm'Z'", CultureInfo.InvariantCulture), one.Labels, one.Tenant,
                    one.EndpointName ?? one.Endpoint, Readable.Count(one.Sent), new Cell(Some(one.Lacking), Tone.Bad),
                    new Cell(Some(one.Doubled), Tone.Warning));
            }

            table.Print(screen);
        }

        PrintHosts(answer.Hosts, screen);
        if (answer.DepartedLines > 0)
        {
            screen.WriteLine($"Not audited: {Readable.Count(answer.DepartedLines)} lines that departed hosts "
                + "delivered. They can hide differences in streams that several hosts share.");
        }

        if (answer.SharedLines > 0)
        {
            screen.WriteLine($"Not compared: {Readable.Count(answer.SharedLines)} lines in streams that also have "
                + "lines of departed hosts.");
        }

        if (answer.OpenLines > 0)
        {
            screen.WriteLine($"Not compared: {Readable.Count(answer.OpenLines)} lines that cannot be told from those "
                + "read during the audit. An audit in the next hour compares them.");
        }

        if (answer.Lines > 0) PrintTotals(answer, screen);
    }

    /// <summary>Prints a row for each host, unless the totals describe the only one. A terminal gets only the first few
    /// of many hosts without a finding.</summary>
    private static void PrintHosts(IReadOnlyList<AuditedHost> hosts, Screen screen)
    {
        if (hosts is [] or [{ Lines: > 0 }]) return;
        var table = new TextTable(
            new Column("host") { IsWhole = true }, "status", "lines", "lacking", "doubled",
            new Column("result") { IsWhole = true });
        var complete = hosts.Count(host => host.Result == HostResult.Complete);
        var omitted = complete - screen.CountShown(complete);
        foreach (var host in hosts.SkipLast(omitted))
        {
            var tone = host.Result switch
            {
                HostResult.Complete or HostResult.NoLines => Tone.Plain,
                HostResult.Partial => Tone.Warning,
                _ => Tone.Bad,
            };
            table.Add(
                host.Name, host.Status, host.Lines is { } lines ? Readable.Count(lines) : Readable.Unknown,
                Some(host.Lacking), Some(host.Doubled),
                new Cell(JsonNamingPolicy.SnakeCaseLower.ConvertName(host.Result.ToString()), tone));
        }

        table.Print(screen);
        if (omitted > 0) screen.WriteLine($"and {omitted} more hosts that are complete: {Screen.ListAllHint}");
    }

    private static void PrintTotals(AuditAnswer answer, Screen screen)
    {
        var (lacking, doubled) = (answer.Findings.Sum(one => one.Lacking), answer.Findings.Sum(one => one.Doubled));
        var compared = $"of {Readable.Count(answer.Lines)} lines in {answer.Streams} streams";
        if (lacking + doubled == 0)
        {
            var basis = answer.CountedLines == 0
                ? "counts and timestamps" : "counts (--lines also compares timestamps)";
            screen.WriteLine(answer.IsComplete() ? $"{compared} every one is there once, judging by {basis}"
                : $"no difference in the {Readable.Count(answer.Lines)} lines that were compared, judging by {basis}");
            return;
        }

        screen.WriteLine($"{compared} {Readable.Count(lacking)} are lacking and {Readable.Count(doubled)} are doubled");
        if (lacking > 0)
        {
            screen.WriteLine("Lacking lines include the backlog, dead letters, and lines that were discarded or "
                + $"dropped from the backlog: see {screen.Suggest("weir ledger")} and "
                + $"{screen.Suggest("weir deadletters")}. The endpoint has lost any others after accepting them.");
        }

        if (answer.Findings.Any(hour => hour.Lacking == hour.Sent && answer.Until - hour.Hour > RetainedMin))
        {
            screen.WriteLine("Whole old hours are missing. If Loki's retention has removed them (retention_period, "
                + "max_query_lookback), use --since to audit only later hours.");
        }
    }

    /// <returns>The count, or "-" for zero, so that a terminal omits a column that has only zeros.</returns>
    private static string Some(long count) => count == 0 ? "-" : Readable.Count(count);
}

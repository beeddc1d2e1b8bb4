using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Ledger;

/// <summary><c>weir ledger</c> says what became of every line.</summary>
internal static class LedgerCommand
{
    public static Command Create()
    {
        var options = new AdminClient.Options();
        var since = SinceOption.Create();
        var until = SinceOption.CreateUntil();
        var by = new Option<string>("--by")
        {
            Description = "Group the counts by source, destination, tenant, service, node (or host) or hour.",
            DefaultValueFactory = _ => "source",
        };
        by.AcceptOnlyFromAmong(LedgerRoutes.Groupings);
        var tenant = new Option<string?>("--tenant") { Description = "Only the lines of this tenant." };
        var node = new Option<string?>("--node") { Description = "Only the lines that this node has read." };
        var json = new Option<bool>("--json") { Description = "Print the API response as JSON." };
        var command = new Command(
            "ledger", "Show the outcome of every line. Exit code 1: lines were missed, lost or duplicated.")
        {
            since, until, by, tenant, node, json,
        };
        options.AddTo(command);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var query = QueryString.Create(new Dictionary<string, string?>
            {
                ["by"] = parsed.GetValue(by), ["since"] = parsed.GetValue(since), ["until"] = parsed.GetValue(until),
                ["tenant"] = parsed.GetValue(tenant), ["node"] = parsed.GetValue(node),
            }.Where(parameter => parameter.Value is not null));
            var answer = await client.GetAsync<LedgerAnswer>(LedgerRoutes.Path + query, token);
            if (parsed.GetValue(json)) client.Output.WriteLine(JsonText.Write(answer));
            else Print(answer, client.Screen);
            if (!parsed.GetValue(json) && parsed.GetValue(until) is not null)
                SinceOption.PrintPeriod(answer.Since, answer.Until, client.Screen);
            foreach (var missing in client.Screen.Abridge(answer.Missing, answer.Absences))
                client.Errors.WriteLine(Readable.Line($"weir: the ledger is incomplete: {missing}"));
            return DifferenceOf(answer) == 0 && !MissedIn(answer).Any() ? ExitCodes.Done : ExitCodes.Failed;
        }, cancel));
        return command;
    }

    internal static void Print(LedgerAnswer answer, Screen screen)
    {
        var table = new TextTable(
            new Column(answer.By.ToString().ToLowerInvariant()) { Wanted = 40 }, "read",
            new Column("bytes") { LeftOut = 3 }, new Column("copies") { LeftOut = 2 }, "dropped", "missed", "waiting",
            new Column("with broker") { LeftOut = 1 }, "delivered", "dead letters", "discarded",
            new Column("difference") { IsWhole = true });
        var folded = FindFoldedHosts(answer, screen);
        var byFolding = answer.Rows.ToLookup(row => folded.Contains(row.Key!));
        // The answer has a row for each node. The table sums the rows that have the same key.
        var keys = byFolding[false].GroupBy(row => (row.Key, row.Kind));
        if (answer.By == LedgerGrouping.Service)
            keys = keys.OrderByDescending(same => same.Sum(row => row.Read.Bytes));
        var nodes = answer.Nodes.ToDictionary(node => node.Id);
        foreach (var same in keys)
        {
            var key = same.Key.Key!;
            if (answer.By == LedgerGrouping.Node && nodes.TryGetValue(key, out var node))
                key = NameNode(node, answer, screen);
            Add(table, key.Length > 0 ? key : "(none)", LedgerView.Sum(same));
        }

        foreach (var same in byFolding[true].GroupBy(row => row.Kind))
            Add(table, $"({folded.Count} departed hosts)", LedgerView.Sum(same));
        if (answer.Rows.Count != 1) Add(table, "total", answer.Total);
        if (answer.Rows.Count != 1 && answer.Samples is { } samples) Add(table, "total", samples);
        table.Print(screen);
        if (folded.Count > 0) screen.WriteLine($"Departed hosts share a row: {Screen.ListAllHint}.");
        if (answer.By == LedgerGrouping.Service)
            screen.WriteLine("Counts the lines of loki.write by their timestamps. Bytes are uncompressed text.");
        else if (answer.Total.Read.Lines > 0)
            screen.WriteLine("Bytes are measured after processing, and exclude lines that a pipeline dropped.");
        if (answer.Departed is { Count: > 0 } departed)
            screen.WriteLine($"Includes the last reported totals of {Amount.Of(departed.Count, "departed host")}.");
        PrintUnverified(answer, screen);
        PrintDropped(answer.Total, screen);
        if (answer.Samples is not null) PrintDropped(answer.Samples, screen);
        foreach (var (reason, lines) in MissedIn(answer))
        {
            var meaning = reason is Losses.FileRemoved or Losses.ContainerLogRemoved or Losses.PodLogRemoved
                ? "this counts files that were removed unread, because their number of lines is unknown"
                : reason == Losses.ContainerLogDamaged ? "this counts damaged parts of logs, not their lines"
                : "Weir could not accept these lines, and their source cannot replay them";
            screen.WriteLine($"missed, {reason}: {Readable.Count(lines)}; {meaning}", Tone.Bad);
        }

        if (DifferenceOf(answer) > 0)
        {
            screen.WriteLine($"A difference indicates a bug. {screen.Suggest("weir ledger --by hour")} shows when it "
                + $"arose, and {screen.Suggest("weir audit")} checks the endpoint. See docs/runbook.md.");
        }
    }

    /// <summary>Names a node, with its status unless it is running. Scripts get one word for all hosts whose counts
    /// come from a last report.</summary>
    private static string NameNode(LedgerNode node, LedgerAnswer answer, Screen screen)
    {
        if (screen.Width is null && answer.Departed?.ContainsKey(node.Id) == true) return $"{node.Name} (departed)";
        return node.Status == HostInventory.GetName(HostStatus.Alive) ? node.Name : $"{node.Name} ({node.Status})";
    }

    /// <returns>The ids of the departed hosts that are summed in one row. A host with a backlog, a loss or dead letters
    /// keeps its own row.</returns>
    private static HashSet<string> FindFoldedHosts(LedgerAnswer answer, Screen screen)
    {
        if (answer.By != LedgerGrouping.Node || answer.Departed is null) return [];
        var troubled = answer.Rows.Where(row => row.Missed.Count > 0
            || row.Difference + row.Waiting.Lines + row.DeadLetters.Lines + row.Discarded.Lines > 0);
        var settled = answer.Departed.Keys.Except(troubled.Select(row => row.Key!)).ToHashSet();
        return screen.CountShown(settled.Count) < settled.Count ? settled : [];
    }

    private static void PrintUnverified(LedgerAnswer answer, Screen screen)
    {
        var spans = answer.Signals?.FirstOrDefault(sum => sum.Signal == SignalNames.Spans)?.Total.Unverified ?? 0;
        var lines = answer.Total.Unverified - spans;
        if (lines > 0)
        {
            screen.WriteLine($"unverified: {Readable.Count(lines)} of the delivered lines; "
                + $"{screen.Suggest("weir audit")} compares them with Loki", Tone.Warning);
        }

        if (spans > 0)
        {
            screen.WriteLine($"unverified: {Readable.Count(spans)} of the delivered spans; Tempo counts those that it "
                + "discarded in tempo_discarded_spans_total", Tone.Warning);
        }
    }

    private static void PrintDropped(LedgerBalance total, Screen screen)
    {
        var unit = total.Kind == LedgerKind.Samples ? " samples" : "";
        foreach (var (destination, reason, count) in total.Branches ?? [])
            screen.WriteLine($"filtered out of the branch to {destination}, {reason}: {Readable.Count(count)}");
        foreach (var (reason, count) in total.SeparateBranches().Dropped)
        {
            var how = Losses.IsLoss(reason) ? "before delivery" : "by rules";
            screen.WriteLine($"dropped {how}, {reason}: {Readable.Count(count)}{unit}");
        }
    }

    private static void Add(TextTable table, string key, LedgerBalance balance) => table.Add(
        balance.Kind == LedgerKind.Samples ? $"{key} (samples)" : key,
        Readable.Count(balance.Read.Lines), Readable.Bytes(balance.Read.Bytes),
        Some(balance.Copies.Lines), Some(balance.Dropped.Sum(one => one.Lines)),
        new Cell(Some(balance.Missed.Sum(one => one.Lines)), balance.Missed.Count > 0 ? Tone.Bad : Tone.Plain),
        Some(balance.Waiting.Lines), Some(balance.HandedOver.Lines), Readable.Count(balance.Delivered.Lines),
        new Cell(Some(balance.DeadLetters.Lines), balance.DeadLetters.Lines > 0 ? Tone.Warning : Tone.Plain),
        Some(balance.Discarded.Lines),
        new Cell(TextOf(balance), balance.Difference == 0 ? Tone.Good : Tone.Bad));

    private static long DifferenceOf(LedgerAnswer answer) =>
        answer.Total.Difference + (answer.Samples?.Difference ?? 0);

    /// <summary>The missed lines and the missed samples together. The reason shows which of the two is meant.</summary>
    private static IEnumerable<DroppedLines> MissedIn(LedgerAnswer answer) =>
        answer.Total.Missed.Concat(answer.Samples?.Missed ?? []);

    private static string TextOf(LedgerBalance balance) => balance switch
    {
        { Difference: 0 } => "0",
        { Doubled: 0 } => $"{Readable.Count(balance.Lost)} lost",
        { Lost: 0 } => $"{Readable.Count(balance.Doubled)} duplicated",
        _ => $"{Readable.Count(balance.Lost)} lost, {Readable.Count(balance.Doubled)} duplicated",
    };

    /// <returns>The count, or "-" for zero, so that a terminal omits a column that has only zeros.</returns>
    private static string Some(long count) => count == 0 ? "-" : Readable.Count(count);
}

using System.CommandLine;
using System.Text.Json;
using Weir.Node.Features;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Nodes;

/// <summary><c>weir nodes</c> lists the cluster's nodes, <c>weir nodes NODE</c> shows the components of one.</summary>
internal static class NodesCommand
{
    public static Command Create()
    {
        var options = new AdminClient.Options();
        var name = new Argument<string?>("NODE")
        {
            Description = "Show the components of this node (name or id).",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var json = new Option<bool>("--json") { Description = "Print the API response as JSON." };
        var command = new Command("nodes", "List the cluster's nodes, or show one.") { name, json };
        options.AddTo(command, canBeWatched: true);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var node = parsed.GetValue(name);
            var path = node is null ? "/api/v1/nodes" : AdminClient.PathOf(node, await client.GetNamesAsync(token));
            if (parsed.GetValue(json)) return await client.PrintAsync(path, token);
            if (node is null)
            {
                var members = await client.GetAsync<List<MemberView>>(path, token);
                var cluster = await client.GetAsync<ClusterAnswer>("/api/v1/cluster?limit=1", token);
                Print(members, client.Screen, listsAll: true);
                if (cluster.WriterCluster is { } writers) Print(writers, client.Screen);
                PrintTroubles(members, client.Screen);
            }
            else Print(await client.GetAsync<JsonElement>(path, token), client.Screen);
            return ExitCodes.Done;
        }, cancel));
        return command;
    }

    /// <param name="listsAll">If false, a terminal shows only the first few of many hosts in the same state.</param>
    public static void Print(IReadOnlyList<MemberView> members, Screen screen, bool listsAll = false)
    {
        var names = AdminClient.NamesOf(members);
        // Take the current time from the node that answered, not from this machine. That node's own LastSeen is the
        // latest of all members.
        var now = members.Select(member => member.LastSeen).DefaultIfEmpty().Max();
        var isPiped = screen.Width is null;
        var table = new TextTable(
            new Column("node") { IsWhole = true }, "state", new Column("roles") { LeftOut = 4 },
            new Column("version") { LeftOut = 7 }, new Column("last seen") { LeftOut = 5 },
            new Column("uptime") { LeftOut = 6 }, new Column("shards") { LeftOut = 3 },
            new Column("spool") { LeftOut = 2 }, new Column("of budget") { LeftOut = 1 }, "dead letters",
            new Column("read lag") { LeftOut = members.Any(one => one.ReadLagSeconds > 0) ? 0 : 8 },
            new Column("unclean restarts") { LeftOut = members.Any(one => one.UncleanRestarts > 0) ? 0 : 9 }, "health");
        var (rows, summaries) = SelectRows(members, names, screen, listsAll);
        foreach (var member in rows)
        {
            table.Add(
                names.Of(member.Id), StateOf(member, isPiped), string.Join(',', member.Roles),
                member.Version.Length > 0 ? member.Version : "-",
                LastSeen(member, now), Readable.Duration(member.UptimeSeconds),
                isPiped || member.Broker is not null ? Readable.Count(member.Shards) : "",
                Readable.Bytes(member.Spool?.Bytes ?? 0), ShareOf(member.Spool),
                Readable.Count(member.Spool?.DeadLetters ?? 0), Readable.Duration(member.ReadLagSeconds),
                Readable.Count(member.UncleanRestarts), HealthOf(member));
        }

        table.Print(screen);
        foreach (var summary in summaries) screen.WriteLine(summary);
        if (members.Any(member => member.Condition == MemberCondition.Unknown))
        {
            screen.WriteLine(members.Any(member => member.Broker is not null)
                ? "unknown: the broker is unreachable or blocked; shards and lanes are as last seen"
                : "unknown: this node cannot reach a writer, so these nodes may still be delivering");
        }

        if (members.Any(IsLostWriter))
        {
            screen.WriteLine((isPiped ? "gone" : "unreachable")
                + ": the writer is down, its ports are blocked, or it needs another "
                + $"--cluster.advertise-addr; see {screen.Suggest("weir status")}");
        }
    }

    /// <returns>The nodes of the table, and a line for each kind of host that is left out of it.</returns>
    private static (List<MemberView> Rows, List<string> Summaries) SelectRows(
        IReadOnlyList<MemberView> members, NodeNames names, Screen screen, bool listsAll)
    {
        if (screen.Width is null) return ([.. members.OrderBy(node => names.Of(node.Id), StringComparer.Ordinal)], []);

        List<MemberView> rows = [.. members.Where(node => !node.IsRetired).OrderBy(NodeOrder.GetRank)
            .ThenBy(node => NodeOrder.GetNameKey(names.Of(node.Id)))];
        List<string> summaries = [];
        var runs = rows.Where(node => !listsAll && !node.Roles.Contains(NodeSelf.Writer))
            .ToLookup(host => (Rank: NodeOrder.GetRank(host), State: DescribeRun(host)));
        foreach (var run in runs)
        {
            var omitted = run.Skip(screen.CountShown(run.Count())).Select(host => host.Id).ToHashSet();
            if (rows.RemoveAll(node => omitted.Contains(node.Id)) == 0) continue;
            summaries.Add(
                $"and {omitted.Count} more hosts ({run.Key.State}): {screen.Suggest("weir nodes")} lists all");
        }

        var retired = members.Count(node => node.IsRetired);
        if (retired > 0)
        {
            summaries.Add($"{Amount.Of(retired, "host")} retired in the last hour: "
                + $"{screen.Suggest("weir cluster hosts --state retired")} lists all");
        }

        return (rows, summaries);
    }

    private static string DescribeRun(MemberView host)
    {
        var state = StateOf(host).Text;
        if (IsLive(host)) return $"{state}, {(HealthOf(host).Tone == Tone.Good ? "ok" : "with problems")}";
        return host.IsAbsenceProblem ? $"{state}, with problems" : state;
    }

    private static void Print(WriterMembership writers, Screen screen)
    {
        screen.WriteLine();
        if (writers.Members.Count == 0)
        {
            screen.WriteLine("This writer has not joined a cluster of writers.", Tone.Warning);
            return;
        }

        screen.WriteLine("Cluster of writers, as this writer sees it:");
        var table = new TextTable(
            new Column("writer") { IsWhole = true }, "status", "reachable", "leader",
            new Column("actor address") { LeftOut = 1 });
        foreach (var one in writers.Members)
        {
            table.Add(
                one.Name, new Cell(one.Status, one.Status == "up" ? Tone.Plain : Tone.Warning),
                one.IsReachable ? "yes" : new Cell("no", Tone.Bad), one.Id == writers.Leader ? "yes" : "-",
                one.Address);
        }

        table.Print(screen);
    }

    /// <summary>Prints the problems of each live node in full, without truncation.</summary>
    private static void PrintTroubles(IReadOnlyList<MemberView> members, Screen screen)
    {
        var names = AdminClient.NamesOf(members);
        var troubles = members.Where(IsLive).OrderBy(member => names.Of(member.Id), StringComparer.Ordinal)
            .SelectMany(member => TroublesOf(member, screen.Suggest("weir nodes", names.Of(member.Id)))
            .Select(trouble => new Cell($"{names.Of(member.Id)}: {trouble.Text}", trouble.Tone))).ToList();
        if (troubles.Count == 0) return;
        screen.WriteLine();
        foreach (var trouble in troubles)
            foreach (var line in ProblemText.Wrap(Readable.Line(trouble.Text), screen.Width))
                screen.WriteLine(line, trouble.Tone);
    }

    public static bool IsLive(MemberView member) =>
        member.Condition is MemberCondition.Alive or MemberCondition.Late;

    /// <summary>Names the state of a node. An absent host has the same word as in <c>weir cluster hosts</c>.</summary>
    /// <param name="isPiped">If true, a lost writer is "gone", as in the JSON output.</param>
    public static Cell StateOf(MemberView member, bool isPiped = false) => member.Condition switch
    {
        MemberCondition.Alive when member.IsDraining => new Cell("draining", Tone.Warning),
        MemberCondition.Alive => "alive",
        MemberCondition.Late => new Cell("late", Tone.Warning),
        MemberCondition.Gone when IsLostWriter(member) => new Cell(isPiped ? "gone" : "unreachable", Tone.Bad),
        MemberCondition.Gone => new Cell(member.AbsentState, Tone.Bad),
        MemberCondition.Unknown => new Cell("unknown", Tone.Warning),
        _ => member.AbsentState,
    };

    private static bool IsLostWriter(MemberView member) =>
        member is { Condition: MemberCondition.Gone, Broker: null } && member.Roles.Contains(NodeSelf.Writer);

    private static string LastSeen(MemberView member, DateTimeOffset now)
    {
        if (member.Condition == MemberCondition.Alive) return "now";
        return member.LastSeen == default ? "-" : $"{Readable.Duration((now - member.LastSeen).TotalSeconds)} ago";
    }

    public static string ShareOf(SpoolView? spool) =>
        spool is { BytesMax: > 0 } ? Readable.Share((double)spool.Bytes / spool.BytesMax) : "-";

    public static Cell HealthOf(MemberView member)
    {
        if (!IsLive(member)) return "unknown";
        var troubles = TroublesOf(member, new SuggestedCommand("weir nodes")).ToList();
        return troubles.Count == 0 ? new Cell("ok", Tone.Good)
            : new Cell(
                string.Join(", ", troubles.GroupBy(one => one.Tone).OrderByDescending(group => group.Key)
                    .Select(group => $"{group.Count()} {(group.Key == Tone.Bad ? "unhealthy" : "degraded")}")),
                troubles.Max(one => one.Tone));
    }

    private static IEnumerable<Cell> TroublesOf(MemberView member, SuggestedCommand listAll)
    {
        if (member.Spool is { IsHealthy: false } spool) yield return new Cell($"spool: {spool.Trouble}", Tone.Bad);
        foreach (var component in member.Unhealthy) yield return new Cell(component, Tone.Bad);
        if (member.UnhealthyMore > 0)
            yield return new Cell($"and {member.UnhealthyMore} more: {listAll} lists all", Tone.Bad);
        foreach (var component in member.Degraded) yield return new Cell(component, Tone.Warning);
    }

    private static void Print(JsonElement node, Screen screen)
    {
        PrintComponents(node, screen);
        PrintFiles(node, screen);
    }

    /// <summary>Prints the read position and the lag of each file that the node tails.</summary>
    private static void PrintFiles(JsonElement node, Screen screen)
    {
        var table = new TextTable("source", "file", "position", "size", "lag", "problem");
        var count = 0;
        foreach (var component in node.GetProperty("components").EnumerateArray())
        {
            if (Text(component, "name") is not ("loki.source.file" or "otelcol.receiver.filelog")) continue;
            foreach (var file in component.GetProperty("status").EnumerateArray())
            {
                count++;
                table.Add(
                    Text(component, "id"), Text(file, "path"), Readable.Count(file.GetProperty("position").GetInt64()),
                    Readable.Count(file.GetProperty("size").GetInt64()),
                    Readable.Bytes(file.GetProperty("lag").GetInt64()), new Cell(Text(file, "problem"), Tone.Bad));
            }
        }

        if (count == 0) return;
        screen.WriteLine();
        table.Print(screen);
    }

    private static void PrintComponents(JsonElement node, Screen screen)
    {
        var table = new TextTable(
            new Column("component") { IsWhole = true }, "health", "message", new Column("read lag") { LeftOut = 1 });
        foreach (var component in node.GetProperty("components").EnumerateArray())
        {
            var health = component.GetProperty("health");
            var state = Text(health, "state");
            table.Add(
                Text(component, "id"),
                new Cell(state, state switch
                {
                    "healthy" => Tone.Good,
                    "unhealthy" or "blocked" => Tone.Bad,
                    "degraded" => Tone.Warning,
                    _ => Tone.Plain,
                }),
                Text(health, "message"),
                component.TryGetProperty("progress", out var progress)
                    ? Readable.Duration(progress.GetProperty("read_lag_seconds").GetDouble()) : "");
        }

        table.Print(screen);
    }

    private static string Text(JsonElement of, string property) => of.GetProperty(property).GetString() ?? "";
}

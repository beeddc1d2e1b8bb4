using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Nodes;

/// <summary><c>weir lanes</c> lists the backlog of each endpoint and tenant. <c>pause</c>, <c>resume</c> and
/// <c>retry</c> control a lane on all nodes, and <c>move</c> and <c>discard</c> empty it.</summary>
internal static class LanesCommand
{
    /// <param name="terminal">The input for confirmations. Null if the command is not interactive.</param>
    public static Command Create(TextReader? terminal)
    {
        var options = new AdminClient.Options();
        var json = new Option<bool>("--json") { Description = "Print a JSON array." };
        var command = new Command("lanes", "List or control the backlog of each endpoint and tenant.") { json };
        options.AddTo(command, canBeWatched: true);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var cluster = await client.GetAsync<ClusterAnswer>("/api/v1/cluster", token);
            client.PrintMissing(cluster.Missing);
            if (parsed.GetValue(json))
                client.Output.WriteLine(JsonText.Write(cluster.Lanes));
            else
            {
                Print(cluster.Lanes, cluster.Members, client.Screen);
                PrintOmitted(cluster, client.Screen);
                if (client.Screen.Width is not null) PrintStorms(cluster, client.Screen);
                // Explain the column "waiting" only on a terminal, because scripts read each output line as a lane.
                if (client.Screen.Width is not null && cluster.Lanes.Any(lane => lane.BacklogFragments > 0))
                    ExplainWaiting(entries: null, client.Screen);
            }

            return ExitCodes.Done;
        }, cancel));
        command.Add(Steering("pause", "Pause a lane's delivery on all nodes.", options));
        command.Add(Steering("resume", "Resume a paused lane.", options));
        command.Add(Retrying(options));
        command.Add(AcceptCommand.Create(options, terminal));
        command.Add(CreateMove(options, terminal));
        command.Add(Discarding(options, terminal));
        return command;
    }

    public static bool IsTroubled(LaneView lane) =>
        lane.IsPaused || lane.RefusedLately > 0 || !LaneStates.IsHealthy(lane.KnownState);

    public static void Print(IEnumerable<LaneView> lanes, IReadOnlyList<MemberView> members, Screen screen)
    {
        var names = AdminClient.NamesOf(members);
        // Take the current time from the node that answered, not from this machine. That node's own LastSeen is the
        // latest of all members.
        var now = members.Select(member => member.LastSeen).DefaultIfEmpty().Max();
        var table = new TextTable(
            new Column("lane") { IsWhole = true }, "node", new Column("destination") { LeftOut = 5 },
            new Column("endpoint") { LeftOut = 3 }, "tenant", new Column("partition") { LeftOut = 7 },
            new Column("state") { IsWhole = true }, "waiting", new Column("bytes") { LeftOut = 4 }, "lag",
            new Column("rate") { LeftOut = 6 }, new Column("next attempt") { LeftOut = 2 },
            new Column("refused") { LeftOut = 8 }, new Column("last error") { Wanted = 30 });
        foreach (var (lane, more) in screen.Width is null ? lanes.Select(lane => (lane, 0)) : FoldEmpty(lanes))
        {
            var node = more > 0 ? $"{names.Of(lane.Node)} and {more} more" : names.Of(lane.Node);

            // In a pipe, put log storms in the last column, because scripts read each output line as a lane.
            var storms = screen.Width is null ? DescribeStorms(lane, names) : [];
            var remarks = string.Join("; ", storms.Prepend(lane.LastError).Where(text => text.Length > 0));
            table.Add(
                lane.Id, node, lane.Destination, lane.Endpoint, lane.Tenant,
                lane.Partition < 0 ? "set aside" : Readable.Count(lane.Partition), StateOf(lane),
                Readable.Count(lane.BacklogFragments), Readable.Bytes(lane.BacklogBytes),
                Readable.Duration(lane.LagSeconds), $"{Readable.Bytes(lane.BytesPerSecond)}/s",
                NextAttempt(lane, now), Readable.Count(lane.RefusedEntries),
                new Cell(remarks, IsTroubled(lane) ? Tone.Bad : Tone.Plain));
        }

        table.Print(screen);
    }

    /// <summary>Keeps one row for all nodes on which a lane has nothing to show.</summary>
    /// <returns>Each row with the number of further nodes that it stands for.</returns>
    private static IEnumerable<(LaneView Lane, int More)> FoldEmpty(IEnumerable<LaneView> lanes) =>
        from lane in lanes
        let isEmpty = lane is { BacklogFragments: 0, BytesPerSecond: 0, RefusedEntries: 0, LastError: "" }
        group lane by isEmpty ? (lane.Id, lane.IsPaused ? "paused" : lane.State, 0)
            : (lane.Id, lane.Node, lane.Partition) into rows
        select (rows.First(), rows.DistinctBy(lane => lane.Node).Count() - 1);

    /// <summary>Prints the unit of the column "waiting", and the backlog in entries if that is known.</summary>
    public static void ExplainWaiting(long? entries, Screen screen)
    {
        screen.WriteLine();
        screen.WriteLine("\"waiting\" counts fragments (compressed batches), not lines.");
        if (entries is > 0 and { } count) screen.WriteLine($"The backlog has {Amount.Of(count, "entry", "entries")}.");
    }

    private static void PrintStorms(ClusterAnswer cluster, Screen screen)
    {
        var names = AdminClient.NamesOf(cluster.Members);
        foreach (var lane in cluster.Lanes)
            foreach (var storm in DescribeStorms(lane, names)) screen.WriteLine(Readable.Line($"{lane.Id}: {storm}"));
    }

    private static IEnumerable<string> DescribeStorms(LaneView lane, NodeNames names) =>
        (lane.Storms ?? []).Select(storm => StormAdvice.Describe(lane, storm, names).Cause);

    /// <summary>Prints how many lanes are not listed. A node reports only its largest lanes, and the number of the
    /// others.</summary>
    private static void PrintOmitted(ClusterAnswer cluster, Screen screen)
    {
        var (names, shown) = (AdminClient.NamesOf(cluster.Members), cluster.Lanes.ToLookup(lane => lane.Node));
        foreach (var member in cluster.Members.Where(NodesCommand.IsLive))
        {
            if (member.Lanes - shown[member.Id].Count() is > 0 and var more)
                screen.WriteLine($"and {more} more of {names.Of(member.Id)}, with smaller backlogs");
        }
    }

    public static Cell StateOf(LaneView lane) => new(
        lane.IsPaused ? "paused" : lane.State,
        !IsTroubled(lane) ? Tone.Plain : lane.KnownState == LaneState.Misconfigured ? Tone.Bad : Tone.Warning);

    private static string NextAttempt(LaneView lane, DateTimeOffset now) => lane.NextAttemptAt is not { } at ? "-"
        : at > now ? $"in {Readable.Duration((at - now).TotalSeconds)}" : "now";

    private static Command Discarding(AdminClient.Options options, TextReader? terminal)
    {
        var id = new Argument<string>("LANE") { Description = "A lane id from `weir lanes`." };
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask for confirmation." };
        var force = new Option<bool>("--force") { Description = "Discard even if the endpoint is still configured." };
        var setAside = new Option<bool>("--set-aside")
        {
            Description = "Discard only the streams that are set aside because they keep getting a 500.",
        };
        var streams = new Option<string?>("--streams")
        {
            Description = "Discard only the log streams that match, from any lane.", HelpName = "SELECTOR",
        };
        var node = new Option<string?>("--node") { Description = "With --streams: only on this node (name or id)." };
        var command = new Command("discard", "Delete the backlog of an orphaned lane, or of some streams.")
        {
            id, yes, force, setAside, streams, node,
        };
        command.Validators.Add(result =>
        {
            var hasStreams = result.GetResult(streams) is not null;
            if (hasStreams && result.GetValue(setAside))
                result.AddError("--streams cannot be combined with --set-aside");
            if (!hasStreams && result.GetResult(node) is not null) result.AddError("--node requires --streams");
        });
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var lane = parsed.GetValue(id)!;
            if (parsed.GetResult(streams) is not null)
            {
                return await new StreamDiscard(lane, parsed.GetValue(streams) ?? "", parsed.GetValue(node), client)
                    .RunAsync(parsed.GetValue(yes), terminal, token);
            }

            var onlySetAside = parsed.GetValue(setAside);
            // Check that streams are set aside before asking for confirmation.
            if (onlySetAside && !(await client.GetAsync<ClusterAnswer>("/api/v1/cluster", token)).Lanes
                .Any(one => one.Id == lane && one.Partition < 0))
                throw CreateRefusal(client, $"lane {lane} has no streams that are set aside");
            if (!parsed.GetValue(yes) && !await IsMeantAsync(lane, onlySetAside, terminal, client, token))
            {
                client.Errors.WriteLine("weir: nothing was discarded");
                return ExitCodes.Failed;
            }

            var query = onlySetAside ? "?set_aside=true" : parsed.GetValue(force) ? "?force=true" : "";
            return await DiscardAsync(lane, query, client, token);
        }, cancel));
        return command;
    }

    private static async Task<int> DiscardAsync(string lane, string query, AdminClient client, CancellationToken cancel)
    {
        var entries = 0L;
        for (LaneDiscarded? done = null; done is not { HasMore: false };)
        {
            done = await client.PostAsync<LaneDiscarded>(
                $"/api/v1/lanes/{Uri.EscapeDataString(lane)}/discard{query}", null, cancel);
            entries += done.DiscardedEntries;
            if (done.Errors.Count > 0)
            {
                throw new AdminRefusalException(
                    $"{entries} entries of lane {lane} were discarded, but {string.Join("; ", done.Errors)}");
            }
        }

        client.Output.WriteLine($"{entries} entries of lane {lane} were discarded");
        return ExitCodes.Done;
    }

    private static async Task<bool> IsMeantAsync(
        string lane, bool onlySetAside, TextReader? terminal, AdminClient client, CancellationToken cancel)
    {
        if (terminal is null)
            throw new AdminRefusalException(
                $"this permanently deletes the backlog of lane {lane}: add --yes to confirm");
        var cluster = await client.GetAsync<ClusterAnswer>("/api/v1/cluster", cancel);
        var held = cluster.Lanes.Where(one => one.Id == lane).ToList();
        if (held.Count == 0) throw CreateRefusal(client, $"lane {lane} not found");
        if (onlySetAside) held = held.FindAll(one => one.Partition < 0);
        return await Confirmation.AskAsync(
            $"Discard {Readable.Count(held.Sum(one => one.BacklogFragments))} fragments "
            + $"({Readable.Bytes(held.Sum(one => one.BacklogBytes))}) for {held[0].Endpoint}? This cannot be undone.",
            terminal, client, cancel);
    }

    private static Command CreateMove(AdminClient.Options options, TextReader? terminal)
    {
        var id = new Argument<string>("LANE") { Description = "A lane id from `weir lanes`." };
        var to = new Argument<string?>("ENDPOINT")
        {
            Description = "The target's name, or the id of one of its lanes. Optional if there is only one.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var all = new Option<bool>("--all-tenants") { Description = "Move all lanes of the same endpoint." };
        var tenant = new Option<string?>("--tenant")
        {
            Description = "Deliver the backlog of a held lane as this tenant, to correct a mistyped one.",
            HelpName = "ID",
        };
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask for confirmation." };
        var command = new Command("move", "Send the backlog of a lane to another endpoint or tenant.")
        {
            id, to, all, tenant, yes,
        };
        command.Validators.Add(result =>
        {
            if (result.GetResult(tenant) is not null
                && (result.GetResult(to) is { Tokens.Count: > 0 } || result.GetResult(all) is { Implicit: false }))
                result.AddError("--tenant cannot be combined with ENDPOINT or --all-tenants");
        });
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            if (parsed.GetValue(tenant) is { } target)
            {
                var lane = parsed.GetValue(id)!;
                if (!parsed.GetValue(yes)) await ConfirmTenantAsync(lane, target, terminal, client, token);
                return await MoveTenantAsync(lane, target, client, token);
            }

            var done = await client.PostAsync<LaneMoved>(
                $"/api/v1/lanes/{Uri.EscapeDataString(parsed.GetValue(id)!)}/move"
                + $"?to={Uri.EscapeDataString(parsed.GetValue(to) ?? "")}"
                + (parsed.GetValue(all) ? "&all_tenants=true" : ""), null, token);
            var result = Readable.Line($"moved {Amount.Of(done.Fragments, "fragment")} to {done.Endpoint}");
            if (done.Errors.Count > 0)
                throw new AdminRefusalException($"{result}, but {string.Join("; ", done.Errors)}");
            client.Output.WriteLine(result);
            return ExitCodes.Done;
        }, cancel));
        return command;
    }

    private static async Task ConfirmTenantAsync(
        string lane, string tenant, TextReader? terminal, AdminClient client, CancellationToken cancel)
    {
        var cluster = await client.GetAsync<ClusterAnswer>("/api/v1/cluster", cancel);
        var held = cluster.Lanes.Where(one => one.Id == lane).ToList();
        if (held.Count == 0) throw CreateRefusal(client, $"lane {lane} not found");
        var effect = Readable.Line($"{Readable.Bytes(held.Sum(one => one.BacklogBytes))} of tenant "
            + $"\"{held[0].Tenant}\" to tenant \"{tenant}\", at every endpoint that accepts it");
        if (terminal is null) throw new AdminRefusalException($"this delivers {effect}: add --yes to confirm");
        if (!await Confirmation.AskAsync($"Deliver {effect}? This cannot be undone.", terminal, client, cancel))
            throw new AdminRefusalException("nothing was moved");
    }

    /// <summary>Moves a lane's backlog to another tenant. A large backlog takes several requests, and the later ones
    /// exclude data stored since the first.</summary>
    private static async Task<int> MoveTenantAsync(
        string lane, string tenant, AdminClient client, CancellationToken cancel)
    {
        var path = $"/api/v1/lanes/{Uri.EscapeDataString(lane)}/tenant?to={Uri.EscapeDataString(tenant)}";
        var startedAt = TimeProvider.System.GetTimestamp();
        var done = await client.PostAsync<TenantMoved>(path, null, cancel);
        var entries = done.Entries;
        while (done.HasMore)
        {
            var age = (long)TimeProvider.System.GetElapsedTime(startedAt).TotalMilliseconds;
            done = await client.PostAsync<TenantMoved>($"{path}&min_age_ms={age}", null, cancel);
            entries += done.Entries;
        }

        var result = $"moved {Amount.Of(entries, "entry", "entries")} to tenant {tenant}";
        if (done.Errors.Count > 0)
        {
            throw new AdminRefusalException(
                (entries > 0 ? $"{result}, but " : "") + string.Join("; ", done.Errors));
        }

        client.Output.WriteLine(result);
        return ExitCodes.Done;
    }

    public static AdminRefusalException CreateRefusal(AdminClient client, string cause) =>
        new($"{cause}: see {client.Screen.Suggest("weir lanes")}");

    private static Command Retrying(AdminClient.Options options)
    {
        var id = new Argument<string>("LANE") { Description = "A lane id from `weir lanes`." };
        var command = new Command("retry", "Retry a lane now, without waiting for its backoff.") { id };
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var lane = parsed.GetValue(id)!;
            var done = await client.PostAsync<LaneRetried>(
                $"/api/v1/lanes/{Uri.EscapeDataString(lane)}/retry", null, token);
            if (done.Errors.Count > 0) throw new AdminRefusalException(string.Join("; ", done.Errors));
            client.Output.WriteLine(done.Nodes.Count > 0
                ? $"lane {lane} is retrying now on {string.Join(", ", done.Nodes)}"
                : $"lane {lane} has nothing to retry");
            return ExitCodes.Done;
        }, cancel));
        return command;
    }

    private static Command Steering(string verb, string description, AdminClient.Options options)
    {
        var id = new Argument<string>("LANE") { Description = "A lane id from `weir lanes`." };
        var command = new Command(verb, description) { id };
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var lane = parsed.GetValue(id)!;
            var done = await client.PostAsync<LanePaused>(
                $"/api/v1/lanes/{Uri.EscapeDataString(lane)}/{verb}", null, token);
            var unreached = done.UnreachedWriters ?? [];
            var paused = done.Host is not null ? $"paused on {done.Host} only"
                : unreached.Count == 0 ? "paused on all nodes" : "paused";
            client.Output.WriteLine($"lane {done.Lane} is {(done.IsPaused ? paused : "resumed")}");
            // The response does not say whether the change is stored.
            DecisionWarnings.WarnIfIncomplete(client, isStored: true, unreached, "keeps the lane's former state");
            return 0;
        }, cancel));
        return command;
    }
}

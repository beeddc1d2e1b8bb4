using System.CommandLine;
using System.Globalization;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.DeadLetters;

/// <summary><c>weir deadletters</c> lists the dead letters of all nodes and of the broker. Its subcommands <c>show</c>,
/// <c>resend</c> and <c>discard</c> act on selected ones.</summary>
/// <remarks>Every subcommand calls a running node, because only one process may write to the spool.</remarks>
internal static class DeadLettersCommand
{
    /// <summary>The maximum number of ids in one resend or discard request.</summary>
    private const int SteeredMax = 500;

    private const string Resend = "resend";

    public static Command Create()
    {
        var options = new AdminClient.Options();
        var node = new Option<string?>("--node")
        {
            Description = "Only dead letters of this node (name or id), or of RabbitMQ (@broker).",
            Recursive = true,
        };
        var json = new Option<bool>("--json") { Description = "Print a JSON array." };
        var command = new Command("deadletters",
            "List, resend or discard data that endpoints rejected.") { node, json };
        options.AddTo(command, canBeWatched: true);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, (client, token) =>
            ListAsync(client, parsed.GetValue(node), parsed.GetValue(json), token), cancel));

        command.Add(Steer(
            Resend, "Resend dead letters.", node, options, async (client, chosen, cancel) =>
                (await client.PostAsync<ResendAnswer>("/api/v1/deadletters/resend", chosen, cancel)).Resent,
            count => new ResendAnswer(count)));
        command.Add(Steer(
            "discard", "Permanently delete dead letters and their data.", node, options,
            async (client, chosen, cancel) =>
                (await client.PostAsync<DiscardAnswer>("/api/v1/deadletters/discard", chosen, cancel)).Discarded,
            count => new DiscardAnswer(count)));

        var id = new Argument<long>("ID") { Description = "An id from `weir deadletters`." };
        var show = new Command("show", "Print one dead letter with its lines.") { id };
        show.SetAction((parsed, cancel) => options.AskAsync(parsed, (client, token) =>
            ShowAsync(client, parsed.GetValue(node), parsed.GetValue(id), token), cancel));
        command.Add(show);
        return command;
    }

    private static async Task<int> ListAsync(AdminClient client, string? node, bool json, CancellationToken cancel)
    {
        var letters = await AllAsync(client, node, cancel);
        if (json)
        {
            client.Output.WriteLine(JsonText.Write(letters));
            return 0;
        }

        var table = new TextTable(
            new Column("id") { IsWhole = true }, new Column("node") { IsWhole = true },
            new Column("at") { IsWhole = true, LeftOut = 1 }, "entries", new Column("endpoint") { LeftOut = 3 },
            "tenant", new Column("status") { LeftOut = 2 }, "reason");
        var shown = SelectShown(letters, client.Screen);
        foreach (var letter in shown)
        {
            table.Add(
                Readable.Count(letter.Id), letter.NodeName ?? letter.Node,
                letter.At.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture),
                ContentOf(letter), letter.Endpoint, letter.Tenant, Readable.Count(letter.StatusCode),
                $"{letter.Reason}: {letter.Detail}");
        }

        table.Print(client.Screen);
        if (shown.Count < letters.Count)
            client.Screen.WriteLine($"and {letters.Count - shown.Count} more of other nodes: {Screen.ListAllHint}");
        if (client.Screen.Width is null) return ExitCodes.Done;
        PrintCauses(letters, client.Screen);
        PrintRetries(letters, client.Screen);
        return ExitCodes.Done;
    }

    /// <summary>Selects the rows to print. If many nodes have dead letters with the same cause, a terminal shows only
    /// the first few nodes.</summary>
    internal static List<DeadLetterAnswer> SelectShown(List<DeadLetterAnswer> letters, Screen screen)
    {
        var oldestFirst = letters.OrderBy(letter => letter.At).ToList();
        var omitted = oldestFirst
            .GroupBy(letter => Rejections.Classify(letter.Tenant, letter.Reason, letter.Detail))
            .Select(cause => cause.ToLookup(letter => letter.Node))
            .SelectMany(nodes => nodes.Skip(screen.CountShown(nodes.Count))).SelectMany(node => node).ToHashSet();
        return oldestFirst.FindAll(letter => !omitted.Contains(letter));
    }

    /// <summary>Prints totals by cause if there are several causes, because a rare one is easy to miss in a long
    /// list.</summary>
    internal static void PrintCauses(List<DeadLetterAnswer> letters, Screen screen)
    {
        var causes = letters.GroupBy(letter => Rejections.Classify(letter.Tenant, letter.Reason, letter.Detail))
            .ToList();
        if (causes.Count < 2) return;
        screen.WriteLine();
        foreach (var cause in causes)
        {
            var entries = Amount.Of(cause.Sum(letter => (long)letter.Entries), "entry", "entries");
            screen.WriteLine($"{cause.Key.Code}: {entries} in {Amount.Of(cause.Count(), "dead letter")}");
        }
    }

    /// <summary>Says for each cause when its letters are tried next, and how many others need an operator.</summary>
    internal static void PrintRetries(List<DeadLetterAnswer> letters, Screen screen)
    {
        var retried = letters.FindAll(letter => letter.NextStep is not null);
        if (retried.Count == 0) return;
        screen.WriteLine();
        foreach (var cause in retried.GroupBy(letter => letter.Reason))
        {
            var next = cause.MinBy(letter => letter.NextAttemptAt)!.NextStep;
            screen.WriteLine($"{Amount.Of(cause.Count(), "dead letter")} with {cause.Key}: {next}");
        }

        var waiting = letters.Count - retried.Count;
        if (waiting > 0) screen.WriteLine($"{Amount.Of(waiting, "dead letter waits", "dead letters wait")} for you");
    }

    private static string ContentOf(DeadLetterAnswer letter) =>
        FragmentKinds.Of(letter.Destination) == FragmentKind.LokiPush
            ? Readable.Count(letter.Entries)
            : $"{Readable.Count(letter.Entries)} {FragmentKinds.ContentOf(letter.Destination)}";

    private static async Task<int> ShowAsync(AdminClient client, string? node, long id, CancellationToken cancel)
    {
        var kept = (await AllAsync(client, node, cancel)).FindAll(letter => letter.Id == id);
        if (kept.Count == 0) throw new AdminRefusalException($"dead letter {id} was not found");
        await ThrowIfAmbiguousAsync(client, kept, cancel);
        var path = $"/api/v1/deadletters/{Readable.Count(id)}?node={Uri.EscapeDataString(kept[0].Node)}";
        var content = await client.GetAsync<DeadLetterContent>(path, cancel);
        while (content.Omitted > 0)
        {
            var from = content.Entries.Count;
            var page = await client.GetAsync<DeadLetterContent>($"{path}&from={Readable.Count(from)}", cancel);
            if (page.From != from) throw new AdminRefusalException("the node returned another page: upgrade it");
            content = page with { Entries = [.. content.Entries, .. page.Entries], From = 0 };
        }

        client.Output.WriteLine(JsonText.Write(content));
        return ExitCodes.Done;
    }

    /// <param name="act">Resends or discards dead letters of one node, and returns their number.</param>
    private static Command Steer(
        string name, string help, Option<string?> node, AdminClient.Options options,
        Func<AdminClient, ChosenLetters, CancellationToken, Task<int>> act, Func<int, object> answerOf)
    {
        var ids = new Argument<long[]>("ID")
        {
            Description = "Ids from `weir deadletters`. Omit them with --all.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var all = new Option<bool>("--all") { Description = "Select all dead letters." };
        var command = new Command(name, help) { ids, all };
        var yes = new Option<bool>("--yes") { Description = "Do not ask on a terminal if duplicates are possible." };
        if (name == Resend) command.Add(yes);
        command.Validators.Add(parsed =>
        {
            if (parsed.GetValue(all) == parsed.GetValue(ids) is { Length: > 0 })
                parsed.AddError("expected dead letter ids, or --all");
        });
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var (chosen, isAll) = (parsed.GetValue(ids)!, parsed.GetValue(all));
            var letters = await AllAsync(client, parsed.GetValue(node), token);
            if (!isAll) letters = letters.FindAll(letter => chosen.Contains(letter.Id));
            if (!isAll) await ThrowIfAmbiguousAsync(client, letters, token);
            if (name == Resend)
            {
                var isAsked = !parsed.GetValue(yes) && !Console.IsInputRedirected && !Console.IsErrorRedirected;
                await WarnOfDuplicatesAsync(letters, isAsked ? Console.In : null, client.Errors, token);
            }

            var count = await SteerAsync(letters, wanted => act(client, wanted, token));
            client.Output.WriteLine(JsonText.Write(answerOf(count)));
            return count > 0 || isAll
                ? ExitCodes.Done : throw new AdminRefusalException("none of these dead letters was found");
        }, cancel));
        return command;
    }

    /// <param name="person">The input for the user's confirmation. Null to warn without asking.</param>
    /// <exception cref="AdminRefusalException">The user declined.</exception>
    internal static async Task WarnOfDuplicatesAsync(
        List<DeadLetterAnswer> letters, TextReader? person, TextWriter errors, CancellationToken cancel)
    {
        var entries = letters.Where(letter => letter.Reason is DropReason.Unconfirmed or DropReason.PartlyStored)
            .Sum(letter => (long)letter.Entries);
        if (entries == 0) return;
        await errors.WriteLineAsync(
            $"weir: the endpoint may already have {Readable.Count(entries)} of these entries, so expect duplicates");
        if (person is null) return;
        await errors.WriteLineAsync("With read access to Loki, Weir removes the stored lines within four hours.");
        if (!await Confirmation.AskAsync("Resend them now?", person, errors, cancel))
            throw new AdminRefusalException("nothing was resent");
    }

    private static async Task<int> SteerAsync(
        List<DeadLetterAnswer> letters, Func<ChosenLetters, Task<int>> act)
    {
        var count = 0;
        try
        {
            foreach (var ofNode in letters.GroupBy(letter => letter.Node, StringComparer.Ordinal))
            foreach (var part in ofNode.Chunk(SteeredMax))
                count += await act(new ChosenLetters([.. part.Select(letter => letter.Id)], ofNode.Key));
        }
        catch (AdminRefusalException refused) when (count > 0)
        {
            throw new AdminRefusalException(
                $"processed {count} of {letters.Count} dead letters, then failed: {refused.Message}");
        }

        return count;
    }

    private static async Task ThrowIfAmbiguousAsync(
        AdminClient client, List<DeadLetterAnswer> letters, CancellationToken cancel)
    {
        var several = letters.GroupBy(letter => letter.Id).FirstOrDefault(group => group.Count() > 1);
        if (several is null) return;
        throw new AdminRefusalException($"several nodes have a dead letter {several.Key}: specify "
            + string.Join(" or ", several.Select(letter => $"--node {letter.NodeName ?? letter.Node}")));
    }

    private static async Task<List<DeadLetterAnswer>> AllAsync(
        AdminClient client, string? node, CancellationToken cancel)
    {
        var letters = new List<DeadLetterAnswer>();
        var of = node is null ? "" : $"&node={Uri.EscapeDataString(node)}";
        for (var isLast = false; !isLast;)
        {
            var after = (letters.Count == 0 ? 0 : letters[^1].Id).ToString(CultureInfo.InvariantCulture);
            var page = await client.GetPageAsync<DeadLetterAnswer>(
                $"/api/v1/deadletters?limit={DeadLetterRoutes.LettersMax}&after={after}{of}", cancel);
            letters.AddRange(page);
            isLast = page.Count < DeadLetterRoutes.LettersMax;
        }

        return letters;
    }
}

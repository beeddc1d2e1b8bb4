using System.CommandLine;
using Weir.Node.Deliver.Store;
using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Status;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Alerting;

/// <summary><c>weir alerts</c> and its subcommands.</summary>
internal static class AlertsCommand
{
    private const int NamesShownMax = 20, UncheckedShownMax = 10;
    private const string SetupHint =
        $"Set {AlertSettings.UrlVariable} and restart Weir, or add an alerting block with a receiver.";

    public static Command Create()
    {
        var options = new AdminClient.Options();
        var json = new Option<bool>("--json") { Description = "Print JSON, with the resolved alerts." };
        var command = new Command("alerts", "List the firing, pending and silenced alerts.") { json };
        options.AddTo(command, canBeWatched: true);
        SetAction(command, async (parsed, client, cancel) =>
        {
            var answer = await client.GetAsync<AlertsAnswer>(AlertRoutes.Path, cancel);
            if (parsed.GetValue(json)) client.Output.WriteLine(JsonText.Write(answer));
            else Print(answer, client);
            return ExitCodes.Done;
        });
        command.Add(RulesCommand.Create(options));
        command.Add(TryCommand.Create(options));
        command.Add(SetAction(new("test", "Send a test message to each receiver."), TestAsync));

        var matchers = new Argument<string[]>("labels")
        {
            Description = "The name of an alert, the id of an error, or labels such as node=web-3.",
            Arity = ArgumentArity.OneOrMore,
        };
        var duration = new Option<string>("--for") { Description = "How long.", DefaultValueFactory = _ => "2h" };
        var comment = new Option<string?>("--comment") { Description = "The reason, for other operators." };
        command.Add(SetAction(
            new("silence", "Mute the alerts that have this name or these labels.") { matchers, duration, comment },
            (parsed, client, cancel) => SilenceAsync(client, parsed.GetValue(matchers)!,
                $"for={Escape(parsed.GetValue(duration))}&comment={Escape(parsed.GetValue(comment))}", cancel)));

        var id = new Argument<string>("id") { Description = "The id of the silence, from `weir alerts`." };
        command.Add(SetAction(new("unsilence", "End a silence.") { id }, async (parsed, client, cancel) =>
        {
            var path = $"{AlertRoutes.Path}/unsilence?id={Escape(parsed.GetValue(id))}";
            client.Screen.WriteLine(
                $"Ended the silence {(await client.PostAsync<SilenceView>(path, null, cancel)).Id}.");
            return ExitCodes.Done;
        }));
        return command;

        Command SetAction(Command target, Func<ParseResult, AdminClient, CancellationToken, Task<int>> ask)
        {
            target.SetAction((parsed, cancel) =>
                options.AskAsync(parsed, (client, token) => ask(parsed, client, token), cancel));
            return target;
        }
    }

    /// <summary>Formats labels without <c>alertname</c> and without the default tenant.</summary>
    public static string FormatLabels(IEnumerable<KeyValuePair<string, string>> labels) =>
        Format(labels.Where(label => label is not (("alertname", _) or ("tenant", StoreRoutes.DefaultTenant))));

    /// <param name="options">The rest of the URL's query string.</param>
    private static async Task<int> SilenceAsync(
        AdminClient client, string[] arguments, string options, CancellationToken cancel)
    {
        var answer = await client.GetAsync<AlertsAnswer>(AlertRoutes.Path, cancel);
        // An argument is an error id only if no alert has it as a label value. A container's default host name looks
        // like an error id.
        bool IsError(string name) => ErrorKindId.TryParse(name, out _) && FindLabel(answer, name) is null;
        arguments = [.. arguments.Select(name => IsError(name) ? $"{ErrorKindId.Field}={name}" : name)];
        // Reject an argument that names no rule or problem, such as a typo or a node's name. It would silence nothing.
        foreach (var name in arguments.Where(argument => !argument.Contains('=')))
        {
            var known = answer.Alerts.Select(alert => alert.Name).Concat(FaultCatalogue.All.Select(kind => kind.Code))
                .Concat(HostCheckKind.All.Select(kind => kind.Name)).ToList();
            if (!known.Contains(name))
            {
                var rules = await client.GetAsync<RulesAnswer>(RuleRoutes.Path, cancel);
                known.AddRange(rules.Rules.Select(rule => rule.Name));
            }

            if (known.Contains(name)) continue;
            client.Errors.WriteLine(Readable.Line($"weir: no rule or problem is named {name}: "
                + (Suggestion.DidYouMean(name, known)
                    ?? $"for a label, write it as in {FindLabel(answer, name) ?? "node"}={name}")));
            return ExitCodes.Failed;
        }

        var matchers = arguments.Select(argument => argument.Contains('=') ? argument : $"alertname={argument}");
        var query = string.Concat(matchers.Select(matcher => $"match={Escape(matcher)}&"));
        var made = await client.PostAsync<SilenceView>($"{AlertRoutes.Path}/silence?{query}{options}", null, cancel);
        var command = client.Screen.Suggest("weir alerts");
        var unsilence = command.With("unsilence", made.Id); // scripts read the id as the last word
        client.Screen.WriteLine($"Silenced until {made.EndsAt:u}. To end it: {unsilence.Line}");
        // Do not warn about a silence for an error kind. It is useful even without an alert, because it collapses the
        // error in the list of errors.
        if (made.Matchers.ContainsKey("error_kind")) return ExitCodes.Done;
        var matchable = answer.Alerts.Concat(answer.History.Where(alert => alert.State == "event"));
        var hasMatch = matchable.Any(alert => made.Matchers.All(matcher =>
            AlertMemory.GetMatched(matcher.Key, alert.Labels, alert.Annotations) == matcher.Value));
        if (!hasMatch)
            client.Errors.WriteLine($"weir: the silence matches no current alert; {command} lists them");
        return ExitCodes.Done;
    }

    /// <returns>The name of a label that has this value in a current alert.</returns>
    private static string? FindLabel(AlertsAnswer answer, string value) => answer.Alerts
        .SelectMany(alert => alert.Labels).FirstOrDefault(label => label.Value == value).Key;

    private static async Task<int> TestAsync(ParseResult parsed, AdminClient client, CancellationToken cancel)
    {
        var results = await client.PostAsync<List<NotificationTest>>($"{AlertRoutes.Path}/test", null, cancel);
        if (results.Count == 0) client.Screen.WriteLine($"There is no receiver. {SetupHint}");
        foreach (var (name, error, note) in results)
        {
            if (error.Length == 0) client.Screen.WriteLine($"Sent to {name}.");
            else client.Screen.WriteLine($"Failed: {error}.", Tone.Bad);
            if (note?.Length > 0) client.Screen.WriteLine($"Note: {note}.", Tone.Warning);
        }

        // The test has gone to the receiver that the node was started with, which the operator may have replaced since.
        var idle = await UnitEnvironment.FindIdleSettingsAsync(client.Address);
        var outdated = idle.FindAll(setting => setting.MisdirectsNotifications);
        foreach (var setting in outdated)
            client.Screen.WriteLine(Readable.Line($"Failed: {setting.Cause}: {setting.Remedy}."), Tone.Bad);

        return outdated.Count == 0 && results.Count > 0 && results.TrueForAll(one => one.Error.Length == 0)
            ? ExitCodes.Done : ExitCodes.Failed;
    }

    private static void Print(AlertsAnswer answer, AdminClient client)
    {
        var screen = client.Screen;
        var isUnconfigured = !answer.IsConfigured && answer.Role != "host";
        if (answer.Role == "host") screen.WriteWrapped($"Note: {AlertRoutes.HostHint}.");
        else if (isUnconfigured && IsPiped(screen)) screen.WriteWrapped($"Alerting is not configured. {SetupHint}");
        else if (answer.IsConfigured && answer.Evaluator.Length > 0)
        {
            screen.WriteWrapped($"{answer.Evaluator} evaluates {Amount.Of(answer.Rules, "rule")} and notifies "
                + $"{Amount.Of(answer.Receivers.Count, "receiver")}.");
        }
        else if (answer is { IsConfigured: true, Role: "writer", IsReadOnly: false })
            screen.WriteWrapped("No writer is evaluating at the moment. This is the last known state.", Tone.Warning);

        if (answer.Alerts.Count > 0) PrintAlerts(answer.Alerts, client);
        else if (answer is { IsConfigured: true, Role: not "host" })
            screen.WriteWrapped("No alert is firing or pending.");
        else if (answer.Unchecked is not null && (answer.Role == "standalone" || answer.Evaluator.Length > 0))
            screen.WriteWrapped(DescribeAllClear(answer, screen));
        if (isUnconfigured && !IsPiped(screen) && answer.Alerts.Count == 0)
            screen.WriteWrapped($"No notifications are sent. {SetupHint}");
        NewErrorText.Print(answer, screen);
        PrintHostNotes(answer, screen);
        foreach (var one in answer.Silences)
        {
            var matchers = IsPiped(screen) ? Format(one.Matchers) : FormatMatchers(one);
            screen.WriteWrapped($"Silence {one.Id}: {matchers} until {one.EndsAt:u} {one.Comment}".Trim());
        }

        if (answer.UnroutedAlerts is { Count: > 0 } unrouted)
        {
            var shown = string.Join(", ", unrouted.Take(NamesShownMax)) + (unrouted.Count > NamesShownMax ? ", …" : "");
            screen.WriteWrapped(Readable.Line($"No receiver matches {shown}, so nobody was notified."), Tone.Warning);
        }

        if (answer.UnroutedRules > 0)
        {
            var rules = Amount.Of(answer.UnroutedRules, "rule has", "rules have");
            screen.WriteWrapped($"{rules} no receiver. See {screen.Suggest("weir alerts rules")}.", Tone.Warning);
        }

        if (answer.MissingNodes.Count == 0) return;
        var names = answer.MissingNodes.Take(NamesShownMax).Select(node => $"{node.Name} ({node.Reason})");
        screen.WriteWrapped($"Counts are missing from {Amount.Of(answer.MissingNodes.Count, "node")}: "
            + $"{string.Join(", ", names)}. Alerts that rest on them do not resolve.", Tone.Warning);
    }

    /// <summary>Returns the text for a node without findings. A failure becomes a finding only after a delay, so the
    /// text must not claim that nothing is failing.</summary>
    private static string DescribeAllClear(AlertsAnswer answer, Screen screen)
    {
        if (answer.ChecksContainers == false && answer.ChecksWorkloads != true)
            return "The host checks have found no full disk or lack of memory.";
        var services = answer.ChecksContainers == false ? "workloads" : "containers";
        return $"The host checks have no finding about disks, memory or {services}. "
            + $"{screen.Suggest("weir services")} also shows trouble that has not lasted long enough.";
    }

    /// <summary>Prints a table if the output is piped. A terminal gets a block for each alert, because labels and
    /// summaries are too wide for a table.</summary>
    private static void PrintAlerts(IReadOnlyList<AlertView> alerts, AdminClient client)
    {
        var screen = client.Screen;
        if (IsPiped(screen))
        {
            var table = new TextTable("state", "alert", "since", "labels", "summary");
            foreach (var alert in alerts)
            {
                var labels = Format(alert.Labels.Where(label => label.Key != "alertname"));
                table.Add(alert.State, alert.Name, $"{alert.Since:u}", labels, ChatText.Summarize(alert.Annotations));
            }

            table.Print(screen);
            PrintEarlierFailures(alerts, screen);
            return;
        }

        foreach (var alert in alerts)
        {
            var tone = alert.State == "firing" ? Tone.Bad : Tone.Heading;
            screen.WriteWrapped($"{alert.State}  {alert.Name}  since {alert.Since:u}", tone);
            string[] texts = [ChatText.Summarize(alert.Annotations), FormatLabels(alert.Labels)];
            foreach (var text in texts.Where(text => text.Length > 0)) screen.WriteWrapped(text, prefix: "  ");
            var remedy = screen.CompleteRemedy(alert.Annotations.GetValueOrDefault("remedy", ""), alert.Commands);
            FiringAlerts.PrintAdvice(alert.Check, alert.Example, remedy, screen);
            screen.WriteLine();
        }
    }

    /// <summary>Prints the remedies for units that failed before the last reboot. The table shows no remedies, and the
    /// remedy in the notification no longer works after a reboot.</summary>
    private static void PrintEarlierFailures(IReadOnlyList<AlertView> alerts, Screen screen)
    {
        var earlier = alerts.Where(alert => alert.State == "firing" && alert.Check == FindingKind.UnitFailed.Id
            && alert.Annotations.ContainsKey(HostFinding.FailedAtAnnotation));
        foreach (var alert in earlier)
        {
            var remedy = screen.CompleteRemedy(alert.Annotations.GetValueOrDefault("remedy", ""), alert.Commands);
            screen.WriteWrapped($"{alert.Labels.GetValueOrDefault("service")}: {remedy}");
        }
    }

    private static void PrintHostNotes(AlertsAnswer answer, Screen screen)
    {
        foreach (var note in FindingNotes.List(answer, advisesEarly: false))
            screen.WriteWrapped(note.Replace("`", "", StringComparison.Ordinal));

        if (answer.IsLimitedToTenants)
        {
            screen.WriteWrapped(
                "This token is limited to tenants, so findings about hosts, containers, units and workloads are not "
                + "shown. To see them, use a token that was created without --tenant.");
        }

        var parts = answer.Unchecked?.Take(UncheckedShownMax).ToList() ?? [];
        foreach (var part in parts)
        {
            var place = part.Subject.Length > 0 ? $"{part.Subject} on {part.Node}" : part.Node;
            screen.WriteWrapped(Readable.Line($"Not checked: {place}: {part.Reason}"));
        }

        var more = answer.UncheckedCount - parts.Count;
        if (more > 0) screen.WriteWrapped($"Not checked: {more} more. See {screen.Suggest("weir alerts --json")}.");
    }

    /// <summary>Whether the output is not a terminal. Piped output keeps all labels, including the default tenant,
    /// because scripts may search for them.</summary>
    private static bool IsPiped(Screen screen) => screen.Width is null;

    private static string FormatMatchers(SilenceView silence) => Format(silence.Matchers.Where(matcher =>
        silence.Matchers.Count == 1 || matcher is not ("tenant", StoreRoutes.DefaultTenant)));

    private static string Escape(string? text) => Uri.EscapeDataString(text ?? "");

    private static string Format(IEnumerable<KeyValuePair<string, string>> labels) =>
        string.Join(' ', labels.Select(label => $"{label.Key}={label.Value}").Order(StringComparer.Ordinal));
}

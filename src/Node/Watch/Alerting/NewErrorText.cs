using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Alerting;

/// <summary>What <c>weir alerts</c> and its subcommands print about <c>new</c> rules.</summary>
internal static class NewErrorText
{
    private const int EventsShownMax = 10, NamesShownMax = 20;

    public static void Print(AlertsAnswer answer, Screen screen)
    {
        var events = answer.History.Where(alert => alert.State == "event").Take(EventsShownMax).ToList();
        if (events.Count > 0) screen.WriteWrapped("The latest new errors:");
        PrintEvents([.. events.Select(alert => (alert.Since, alert.Labels, alert.Annotations))], screen);
        if (answer.WithheldErrors > 0)
        {
            screen.WriteWrapped(
                $"{Amount.Of(answer.WithheldErrors, "more new kind is", "more new kinds are")} beyond the hourly "
                + $"limit, and will be in the next summary. {screen.Suggest("weir errors")} lists them.", Tone.Warning);
        }

        foreach (var rule in answer.Learning) PrintLearning(rule.Name, rule.Until, screen);
    }

    public static void PrintLearning(RuleView rule, Screen screen)
    {
        if (rule.LearningUntil is { } until) PrintLearning(rule.Name, until, screen);
        else if (rule.LearningServices is { Count: > 0 } services)
        {
            screen.WriteWrapped(
                Readable.Line($"{rule.Name} is still learning the services in their first hour: {Join(services)}."));
        }
    }

    public static void PrintTried(List<AlertRecord> events, Screen screen) => PrintEvents(
        [.. events.Select(alert => (DateTimeOffset.FromUnixTimeMilliseconds(alert.ActiveAt),
            alert.Labels.ToDictionary(), alert.Annotations.ToDictionary()))], screen);

    private static void PrintLearning(string rule, DateTimeOffset until, Screen screen) => screen.WriteWrapped(
        Readable.Line($"{rule} is learning the known errors until {until:u}, and sends nothing before then."));

    private static void PrintEvents(
        List<(DateTimeOffset Time, Dictionary<string, string> Labels, Dictionary<string, string> Annotations)> events,
        Screen screen)
    {
        if (events.Count == 0) return;
        var table = new TextTable(
            new Column("first seen") { IsWhole = true }, new Column("id") { IsWhole = true },
            new Column("labels") { LeftOut = 1 }, new Column("summary") { Wanted = 60 }) { Wraps = true };
        foreach (var (time, labels, annotations) in events)
        {
            table.Add(
                $"{time:u}", labels.GetValueOrDefault(RuleLabels.ErrorKind, ""),
                AlertsCommand.FormatLabels(labels.Where(label => label.Key != RuleLabels.ErrorKind)),
                ChatText.Summarize(annotations));
        }

        table.Print(screen);
    }

    private static string Join(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(NamesShownMax)) + (names.Count > NamesShownMax ? ", …" : "");
}

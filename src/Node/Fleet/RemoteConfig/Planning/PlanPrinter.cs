using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Fleet.RemoteConfig.Planning;

/// <summary>Prints a plan for people. The findings come first, and the changed text last.</summary>
internal sealed class PlanPrinter(Screen screen)
{
    private const int HostsShownMax = 5;
    private const int ItemsShownMax = 30;

    public void Print(PlanReport report)
    {
        screen.WriteLine($"Plan: {Amount.Of(Count(PlanOutcome.Changes), "host")} to change, "
            + $"{Count(PlanOutcome.Rejects)} would reject the change, {Amount.Of(report.Warnings.Count, "warning")}. "
            + "Nothing was changed.");
        var errors = report.Hosts.Where(host => host.Reason.Length > 0).GroupBy(host => host.Reason, host => host.Name);
        foreach (var hosts in errors.Take(ItemsShownMax))
            PrintList($"Errors on {Join([.. hosts])}", hosts.Key.Split('\n'), Tone.Bad);
        PrintList("Warnings", report.Warnings.Select(one => AddHosts(one.Message, one.Hosts)), Tone.Warning);

        PrintList("Hosts", report.Hosts.GroupBy(host => (host.Outcome, host.File)).Select(hosts =>
            $"{hosts.Count()} {Describe(hosts.First())}: {Join([.. hosts.Select(host => host.Name)])}"));
        if (report.Sample.Hosts > 0) PrintVolumes(report);
        foreach (var service in report.Services) PrintList(service.Name, ListChanges(service));
        PrintList("Not evaluated", report.NotEvaluated.Select(one => AddHosts(one.Message, one.Hosts)));

        screen.WriteLine();
        foreach (var line in (report.Diff.Length > 0 ? report.Diff : "The text is unchanged.").TrimEnd().Split('\n'))
            screen.WriteLine(line, line switch { ['+', ..] => Tone.Good, ['-', ..] => Tone.Bad, _ => Tone.Plain });

        int Count(PlanOutcome outcome) => report.Hosts.Count(host => host.Outcome == outcome);

        string AddHosts(string text, IReadOnlyList<string> hosts) =>
            hosts.Count == 0 || report.Hosts.Count == 1 ? text : $"{text} ({Join(hosts)})";
    }

    private void PrintVolumes(PlanReport report)
    {
        var sample = report.Sample;
        screen.WriteLine();
        screen.WriteLine($"Sampled {sample.Lines:N0} of {Amount.Of(sample.LinesSeen, "line")} on "
            + $"{Amount.Of(sample.Hosts, "host")} in {sample.Seconds:0.###} s", Tone.Heading);
        var table = new TextTable("SERVICE", "LINES", "BYTES", "STREAMS", "NEWLY DROPPED");
        foreach (var service in report.Services)
        {
            var errors = service.NewlyDroppedErrors;
            table.Add(
                service.Name, Compare(one => $"{one.Lines:N0}"), Compare(one => Readable.Bytes(one.Bytes)),
                Compare(one => $"{one.Streams:N0}"),
                errors == 0 ? new Cell($"{service.NewlyDropped:N0}")
                    : new Cell($"{service.NewlyDropped:N0} ({Amount.Of(errors, "error")})", Tone.Bad));

            string Compare(Func<ServiceVolumes, string> format) =>
                string.Join(" → ", new[] { service.Before, service.After }.Select(format).Distinct());
        }
        if (report.Services.Count > 0) table.Print(screen);
    }

    private static IEnumerable<string> ListChanges(ServiceChange service)
    {
        foreach (var label in service.Labels) yield return $"label {Describe(label)}";
        foreach (var route in service.Routes) yield return Describe(route);
        if (service.DroppedBy.Count > 0) yield return $"dropped by {string.Join(", ", service.DroppedBy)}";
        foreach (var example in service.Examples)
        {
            yield return $"before  {example.Before ?? "(not sent)"}";
            yield return $"after   {example.After ?? "(dropped)"}";
        }
    }

    private static string Describe(ValueChange change)
    {
        var (added, removed) = (Quote(change.Added), Quote(change.Removed));
        return $"{change.Name}: " + change switch
        {
            { ValuesBefore: 0 } => $"new, with {Count(change.ValuesAfter)}, such as {added}",
            { ValuesAfter: 0 } => $"removed; it has {Count(change.ValuesBefore)}, such as {removed}",
            { Added.Count: 0 } => $"loses {removed}, and then has {Count(change.ValuesAfter)}",
            { Removed.Count: 0 } => $"gains {added}, and then has {Count(change.ValuesAfter)}",
            _ => $"{removed} → {added}",
        };

        static string Quote(IEnumerable<string> values) => string.Join(", ", values.Select(value => $"\"{value}\""));

        static string Count(int count) => (count < PlanLimits.ValuesMax ? "" : "at least ") + Amount.Of(count, "value");
    }

    private static string Describe(PlannedHost host) => host.Outcome switch
    {
        PlanOutcome.Rejects => $"would reject {host.File}",
        PlanOutcome.Failed => $"could not evaluate {host.File}",
        PlanOutcome.Changes => $"would load {host.File}",
        PlanOutcome.Offline => "offline, not checked",
        PlanOutcome.Unchanged => $"unchanged, with {host.File}",
        PlanOutcome.NoFile => "without a matching file, using the local configuration",
        _ => "unmanaged (started without --cluster.managed)",
    };

    public static string Join(IReadOnlyList<string> hosts) => string.Join(", ", hosts.Take(HostsShownMax))
        + (hosts.Count > HostsShownMax ? $" and {hosts.Count - HostsShownMax} more" : "");

    private void PrintList(string heading, IEnumerable<string> items, Tone tone = Tone.Plain)
    {
        var all = items.ToList();
        if (all.Count == 0) return;
        screen.WriteLine();
        screen.WriteLine(heading, Tone.Heading);
        foreach (var item in all.Take(ItemsShownMax)) screen.WriteLine($"  {item}", tone);
        if (all.Count > ItemsShownMax) screen.WriteLine($"  and {all.Count - ItemsShownMax} more; --json lists all");
    }
}

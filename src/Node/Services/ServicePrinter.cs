using System.Globalization;
using Weir.Node.Operations.Requests;
using Weir.Node.Operations.Status;
using Weir.Node.Terminal;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Services;

/// <summary>Prints the list of services, or one of them.</summary>
internal sealed class ServicePrinter(Screen screen)
{
    /// <summary>The tenant to which the list is limited; "" for all.</summary>
    public string Tenant { get; init; } = "";

    public void PrintNames(ServiceList list)
    {
        foreach (var service in list.Services) screen.WriteLine(service.Name);
    }

    public void PrintList(ServiceList list)
    {
        if (list.Services.Count == 0)
        {
            screen.WriteWrapped(Tenant.Length > 0
                ? $"No services of tenant {Tenant} were found. {screen.Suggest("weir tenants")} lists the tenants."
                : $"No services were found. {screen.Suggest("weir status")} shows whether Weir reads any logs.");
            return;
        }

        PrintTable("service", list.Services);
        if (list.More > 0) screen.WriteLine($"and {list.More} more");
        var troubled = list.Services.Where(service => service.Trouble.Length > 0).ToList();
        if (screen.Width is null || troubled.Count == 0) return;
        screen.WriteLine();
        foreach (var service in troubled)
        {
            var command = screen.Suggest("weir services", service.Name);
            screen.WriteWrapped($"{DescribeState(service)} See {command}.", Tone.Bad);
        }
    }

    public void PrintDetails(ServiceRow service)
    {
        screen.WriteWrapped(DescribeState(service), service.Trouble.Length > 0 ? Tone.Bad : Tone.Heading);
        foreach (var finding in service.Findings)
        {
            screen.WriteLine();
            screen.WriteWrapped(finding.Summary, Tone.Bad);
            var remedy = screen.CompleteRemedy(finding.Remedy, finding.Commands);
            FiringAlerts.PrintAdvice(finding.Check, finding.Example, remedy, screen);
        }

        screen.WriteLine();
        // Only the total has the errors in a writer's store.
        var hosts = service.ByHost ?? [];
        var total = service with { Name = hosts.Count == 1 ? hosts[0].Name : "(all)" };
        PrintTable("host", hosts.Count == 1 ? [total] : [.. hosts, total]);
        foreach (var container in service.Containers ?? []) Print(container);
        var filter = FilterHints.CreateArgument("service", service.Name);
        screen.WriteLine();
        screen.WriteWrapped($"See {screen.Suggest("weir logs", filter)} and {screen.Suggest("weir errors", filter)}.");
    }

    private static string DescribeState(ServiceRow service) => service.Trouble switch
    {
        "down" when service.RunningCount > 0 => $"{service.Name} is partly down.",
        "crashing" => $"{service.Name} keeps crashing.",
        "crashed" => $"A container of {service.Name} has crashed.",
        "out_of_memory" => $"{service.Name} has run out of memory.",
        "" => $"{service.Name}: {FormatState(service)}",
        _ => $"{service.Name} is {service.Trouble}.",
    };

    private static string FormatState(ServiceRow row) => row.RunningCount > 0 && row.RunningCount < row.ContainerCount
        ? $"{row.State} {row.RunningCount}/{row.ContainerCount}" : row.State;

    private static string FormatNumber(double? number, bool hasMore = false) => number is not { } known
        ? Readable.Unknown
        : known.ToString(known < 10 ? "0.#" : "0", CultureInfo.InvariantCulture) + (hasMore ? "+" : "");

    private static string FormatAge(double? seconds) =>
        seconds is { } known ? Readable.Duration(Math.Max(1, known)) : Readable.Unknown;

    private static Cell FormatBacklog(ServiceRow row) => row.BacklogLines switch
    {
        0 when !row.HasMoreBacklog => "-",
        null or 0 => Readable.Unknown,
        1 => new Cell("1 line", Tone.Warning),
        var lines => new Cell($"{FormatNumber(lines, row.HasMoreBacklog)} lines", Tone.Warning),
    };

    private void PrintTable(string subject, IReadOnlyList<ServiceRow> rows)
    {
        // A terminal hides empty columns, and gets the trouble as a sentence.
        var isTerminal = screen.Width is not null;
        var hidesHosts = isTerminal
            && (subject == "host" || rows.SelectMany(row => row.Hosts).Distinct().Count() == 1);
        var table = new TextTable(
            new Column(subject) { Wanted = 14 }, new Column("state") { IsWhole = true }, "hosts", "lines/min",
            new Column("bytes/day") { LeftOut = 1 }, "errors/h", new Column("backlog") { IsWhole = true }, "last line",
            "trouble") { Wraps = true };
        foreach (var row in rows)
        {
            table.Add(
                row.Name, new Cell(FormatState(row), row.Trouble.Length > 0 ? Tone.Bad : Tone.Plain),
                hidesHosts ? "" : Readable.Count(row.HostCount), FormatNumber(row.LinesPerMinute),
                row.BytesPerDay is { } bytes ? Readable.Bytes(bytes) : Readable.Unknown,
                new Cell(FormatNumber(row.Errors, row.HasMoreErrors), row.Errors > 0 ? Tone.Warning : Tone.Plain),
                FormatBacklog(row), FormatAge(row.LastLineAgeSeconds), isTerminal ? "" : row.Trouble);
        }

        table.Print(screen);
    }

    private void Print(ContainerRow container)
    {
        var isTroubled = container.Trouble.Length > 0;
        var state = container.State + (isTroubled ? $" ({container.Trouble})" : "");
        if (container.UptimeSeconds is not null) state += $", up {FormatAge(container.UptimeSeconds)}";
        if (container.Restarts is { } restarts) state += $", {Amount.Of(restarts, "restart")}";
        screen.WriteLine();
        screen.WriteWrapped($"{container.Name} on {container.Host}: {state}", isTroubled ? Tone.Bad : Tone.Heading);
        screen.WriteWrapped(container.Image, prefix: "  Image:     ");
        List<string> exit = [];
        if (container.ExitReason.Length > 0) exit.Add(container.ExitReason.Replace('_', ' '));
        if (container.ExitCode.Length > 0) exit.Add($"code {container.ExitCode}");
        if (container.ExitAgeSeconds is not null) exit.Add($"{FormatAge(container.ExitAgeSeconds)} ago");
        if (exit.Count > 0) screen.WriteWrapped(string.Join(", ", exit), prefix: "  Last exit: ");
    }
}

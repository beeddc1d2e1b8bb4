using System.Globalization;
using Weir.Node.Operate.FilterCorrection;
using Weir.Node.Operate.Status;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Services;

/// <summary>Prints the list of services, or one of them.</summary>
internal sealed class ServicePrinter(Screen screen)
{
    /// <summary>The tenant to which the list is limited; "" for all.</summary>
    public string Tenant { get; init; } = "";

    public static string DescribePlatforms(IReadOnlyList<PlatformRow> platforms)
    {
        var seen = platforms.Where(platform => platform.CheckedCount > 0)
            // no node count, because one node watches the whole cluster
            .Select(platform => platform.Name == PlatformRow.Kubernetes ? platform.Name
                : $"{platform.Name} on {Amount.Of(platform.CheckedCount, "node")}");
        var unseen = platforms.Where(platform => platform.UncheckedHosts.Count > 0).Select(platform =>
            $" Not checked: {platform.Name} on {PathGroups.Abbreviate([.. platform.UncheckedHosts])}.");
        return $"Platforms checked: {string.Join(", ", seen.DefaultIfEmpty("none"))}.{string.Concat(unseen)}";
    }

    /// <returns>"" if no exit is known.</returns>
    public static string DescribeExit(ContainerRow container)
    {
        List<string> exit = [];
        if (container.ExitReason.Length > 0) exit.Add(container.ExitReason.Replace('_', ' '));
        if (container.ExitCode.Length > 0) exit.Add($"code {container.ExitCode}");
        if (container.ExitAgeSeconds is not null) exit.Add($"{FormatAge(container.ExitAgeSeconds)} ago");
        return string.Join(", ", exit);
    }

    public void PrintNames(IEnumerable<ServiceRow> services)
    {
        foreach (var name in services.Select(service => service.Name).Distinct()) screen.WriteLine(name);
    }

    /// <param name="wanted">The command's NAME argument. A project is printed as a list, and anything else in
    /// detail.</param>
    public void Print(ServiceList list, string wanted)
    {
        if (wanted.Length == 0 || list.Services.All(service => service.Project == wanted && service.Name != wanted))
        {
            PrintList(list);
            return;
        }

        // A name can be both a project and a service. Then print the project's list first, and the service's details
        // after it.
        var others = list.Services.Where(service => service.Project == wanted && service.Name != wanted).ToList();
        if (others.Count > 0) PrintList(list);
        foreach (var (i, service) in list.Services.Except(others).Index())
        {
            if (i > 0 || others.Count > 0) screen.WriteLine();
            PrintDetails(service);
        }
    }

    public void PrintList(ServiceList list)
    {
        if (list.Services.Count == 0 && list.Missing.Count > 0)
        {
            screen.WriteWrapped("No services were found on the nodes that responded.");
            return;
        }

        if (list.Services.Count == 0)
        {
            screen.WriteWrapped(Tenant.Length > 0
                ? $"No services of tenant {Tenant} were found. {screen.Suggest("weir tenants")} lists the tenants."
                : $"No services were found. {screen.Suggest("weir status")} shows whether Weir reads any logs.");
            return;
        }

        // Group the rows by project. Projects keep the order of their first rows, so projects in trouble come first.
        var rows = list.Services.GroupBy(service => service.Project).SelectMany(project => project).ToList();
        var ended = rows.FindAll(HasEnded);
        var isFolded = screen.Width is not null && ended.Count > 1;
        if (isFolded) rows.RemoveAll(HasEnded);
        if (rows.Count > 0) PrintTable("service", rows);
        if (isFolded)
            screen.WriteWrapped($"{DescribeEnded(ended)}: {screen.Suggest("weir services -q")} lists all names.");
        if (list.More > 0) screen.WriteLine($"and {list.More} more");
        var troubled = list.Services.Where(service => service.Trouble.Length > 0).ToList();
        if (screen.Width is null || troubled.Count == 0) return;
        screen.WriteLine();
        foreach (var service in troubled)
        {
            var command = screen.Suggest("weir services", service.GetTitle());
            screen.WriteWrapped($"{DescribeState(service)} See {command}.", Tone.Bad);
        }
    }

    private static bool HasEnded(ServiceRow row) => row.IsFinishedRun || row.IsGone;

    private static string DescribeEnded(List<ServiceRow> ended)
    {
        var runs = ended.Count(row => row.IsFinishedRun);
        var gone = ended.Count - runs;
        List<string> parts = [];
        if (gone > 0)
            parts.Add(Amount.Of(gone, "quiet service that no longer exists", "quiet services that no longer exist"));
        if (runs > 0) parts.Add(Amount.Of(runs, "finished unnamed run"));
        return string.Join(" and ", parts);
    }

    private void PrintDetails(ServiceRow service)
    {
        // Omit the heading if a workload has a finding, because the finding's summary begins with the same words.
        var hasHeading = !service.Findings.Any(finding => finding.IsOfWorkload);
        var tone = service.Trouble.Length > 0 ? Tone.Bad : Tone.Heading;
        if (hasHeading) screen.WriteWrapped(DescribeState(service), tone);
        PrintFailedRun(service.FailedRun);
        foreach (var (i, finding) in service.Findings.Index())
        {
            if (hasHeading || i > 0) screen.WriteLine();
            screen.WriteWrapped(finding.Summary, Tone.Bad);
            var remedy = screen.CompleteRemedy(finding.Remedy, finding.Commands);
            FiringAlerts.PrintAdvice(finding.Check, finding.Example, remedy, screen);
        }

        screen.WriteLine();
        // With one host, print the service's total under that host's name, because only the total includes the errors
        // in a writer's store.
        var hosts = service.ByHost ?? [];
        var total = service with { Id = hosts.Count == 1 ? hosts[0].Name : "(all)" };
        PrintTable("host", hosts.Count == 1 ? [total] : [.. hosts, total]);
        var instances = service.Containers ?? [];
        foreach (var container in instances.Where(instance => !instance.IsPod)) Print(container);
        var workload = new WorkloadPrinter(screen);
        workload.PrintPods([.. instances.Where(instance => instance.IsPod)]);
        PrintDeploys(service);
        workload.PrintWarnings(service.Events ?? []);
        var hasLines = service.LinesPerMinute is not null || service.Errors is not null;
        if (!hasLines && service.Containers?.Any(container => container.LogsCommand is not null) == true) return;
        var filter = service.Filter ?? [FilterTerms.Create("service", service.Name)];
        screen.WriteLine();
        screen.WriteWrapped($"See {screen.Suggest("weir logs", filter)} and {screen.Suggest("weir errors", filter)}.");
    }

    private static string DescribeState(ServiceRow service) => TroubleWords.Parse(service.Trouble) switch
    {
        ServiceTrouble.Down when (service.ReadyReplicas ?? service.RunningCount) > 0 =>
            $"{service.GetTitle()} is partly down.",
        ServiceTrouble.Failed => $"{service.GetTitle()} has failed.",
        ServiceTrouble.Crashing => $"{service.GetTitle()} keeps crashing.",
        ServiceTrouble.Crashed when UnitNames.IsService(service.Name) => $"{service.GetTitle()} has crashed.",
        ServiceTrouble.Crashed when service.IsOfKubernetes => $"A pod of {service.GetTitle()} has crashed.",
        ServiceTrouble.Crashed => $"A container of {service.GetTitle()} has crashed.",
        ServiceTrouble.Ended when UnitNames.IsService(service.Name) => $"{service.GetTitle()} has ended by itself.",
        ServiceTrouble.Ended => $"A container of {service.GetTitle()} has ended by itself.",
        ServiceTrouble.OutOfMemory => $"{service.GetTitle()} has run out of memory.",
        ServiceTrouble.NotBack => $"{service.GetTitle()} has not come back.",
        ServiceTrouble.FailedToStart => $"A container of {service.GetTitle()} failed to start.",
        ServiceTrouble.None => $"{service.GetTitle()}: {FormatState(service)}",
        _ => $"{service.GetTitle()} is {service.Trouble}.",
    };

    private static string FormatState(ServiceRow row)
    {
        if (row.WantedReplicas > 0) return $"{row.ReadyReplicas}/{row.WantedReplicas} ready";
        var isPartial = row.RunningCount > 0 && row.RunningCount < row.ContainerCount;
        return isPartial ? $"{row.State} {row.RunningCount}/{row.ContainerCount}" : row.State;
    }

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
        // On a terminal, empty columns are hidden, and trouble is printed as a sentence below the table.
        var isTerminal = screen.Width is not null;
        var hidesHosts = isTerminal
            && (subject == "host" || rows.SelectMany(row => row.Hosts).Distinct().Count() == 1);
        // Scripts rely on the columns, so piped output has no project column. An ambiguous name includes its project
        // instead.
        var showsProjects = isTerminal && subject != "host" && rows.Any(row => row.Project?.Length > 0);
        var scope = rows.All(row => row.IsOfKubernetes || string.IsNullOrEmpty(row.Project)) ? "namespace" : "project";
        Column[] columns =
        [
            new(scope) { Wanted = 10 }, new(subject) { Wanted = 14 }, new("state") { IsWhole = true }, "hosts",
            "lines/min", new("bytes/day") { LeftOut = 1 }, "errors/h", new("backlog") { IsWhole = true }, "last line",
            "trouble",
        ];
        var first = showsProjects ? 0 : 1;
        var table = new TextTable(columns[first..]) { Wraps = true };
        foreach (var row in rows)
        {
            Cell[] cells =
            [
                row.Project?.Length > 0 ? row.Project : "-", showsProjects ? row.Name : row.GetId(),
                CreateStateCell(row),
                hidesHosts ? "" : Readable.Count(row.HostCount), FormatNumber(row.LinesPerMinute),
                FormatVolume(row),
                new Cell(FormatNumber(row.Errors, row.HasMoreErrors), row.Errors > 0 ? Tone.Warning : Tone.Plain),
                FormatBacklog(row), FormatAge(row.LastLineAgeSeconds), isTerminal ? "" : row.Trouble,
            ];
            table.Add(cells[first..]);
        }

        table.Print(screen);
    }

    private static string FormatVolume(ServiceRow row) => row switch
    {
        { BytesPerDay: { } daily } => Readable.Bytes(daily),
        { MeasuredBytes: { } bytes, MeasuredSeconds: { } seconds } =>
            $"{Readable.Bytes(bytes)} in {Readable.Duration(Math.Max(seconds, 1))}",
        _ => Readable.Unknown,
    };

    private void PrintFailedRun(EventRow? run)
    {
        if (run is null) return;
        var time = DateTimeOffset.FromUnixTimeMilliseconds(run.AtMs);
        screen.WriteWrapped(
            $"Its last run failed with exit code {run.ExitCode}: {run.Instance} on {run.Host}, at {time:u}.",
            Tone.Warning);
    }

    /// <summary>Creates the state cell. Scripts rely on its words, so only a terminal shows the exit code of a failed
    /// run.</summary>
    private Cell CreateStateCell(ServiceRow row)
    {
        if (row.Trouble.Length > 0) return new Cell(FormatState(row), Tone.Bad);
        if (row.FailedRun is null || screen.Width is null) return new Cell(FormatState(row), Tone.Plain);
        var failure = $"run failed ({row.FailedRun.ExitCode})";
        return new Cell(row.RunningCount > 0 ? $"{FormatState(row)}, {failure}" : failure, Tone.Warning);
    }

    private void PrintDeploys(ServiceRow service)
    {
        if (service.Deploys is null || service.Deploys.Count == 0) return;
        screen.WriteLine();
        screen.WriteWrapped("Deploys", Tone.Heading);
        foreach (var deploy in service.Deploys)
        {
            var hosts = deploy.HostCount == 1 ? deploy.Hosts[0] : Amount.Of(deploy.HostCount, "host");
            var time = DateTimeOffset.FromUnixTimeMilliseconds(deploy.FirstMs);
            var text = service.IsOfKubernetes ? deploy.Change : $"{deploy.Change} on {hosts}";
            screen.WriteWrapped(text, prefix: $"  {time:u}  ");
        }
    }

    private void Print(ContainerRow container)
    {
        var isTroubled = container.Trouble.Length > 0;
        var namesTrouble = isTroubled && container.Trouble != container.State;
        var state = container.State + (namesTrouble ? $" ({container.Trouble.Replace('_', ' ')})" : "");
        if (container.UptimeSeconds is not null) state += $", up {FormatAge(container.UptimeSeconds)}";
        if (container.Restarts is { } restarts) state += $", {Amount.Of(restarts, "restart")}";
        screen.WriteLine();
        var place = container.WorkloadKind is null ? $" on {container.Host}" : "";
        screen.WriteWrapped($"{container.Name}{place}: {state}", isTroubled ? Tone.Bad : Tone.Heading);
        if (container.Image.Length > 0) screen.WriteWrapped(container.Image, prefix: "  Image:     ");
        var exit = DescribeExit(container);
        if (exit.Length > 0) screen.WriteWrapped(exit, prefix: "  Last exit: ");
        var cause = container.Cause ?? container.StartError;
        var label = container.WorkloadKind is null ? "  Error:     " : "  Cause:     ";
        if (cause?.Length > 0) screen.WriteWrapped(cause, prefix: label);
        var remedy = container.Remedy ?? "";
        if (remedy.Length == 0 && TroubleWords.Parse(container.Trouble) == ServiceTrouble.NotBack)
            remedy = $"Run `docker start {ShellWord.Quote(container.Name)}`, or remove the container.";
        if (remedy.Length > 0) screen.WriteWrapped(remedy, prefix: "  Remedy:    ");
        if (container.LogsCommand is not null)
            screen.WriteWrapped($"Weir has no recent ones. Run `{container.LogsCommand}`.", prefix: "  Lines:     ");
    }
}

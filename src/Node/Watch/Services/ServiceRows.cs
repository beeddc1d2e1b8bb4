using System.Text.RegularExpressions;
using Weir.Node.Operate.FilterCorrection;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Services;

/// <summary>The answer of one node.</summary>
internal sealed record NodeServices(string Host, ServiceReport Report);

/// <summary>Merges the reports of nodes and the findings into one row for each service. It is pure.</summary>
internal static class ServiceRows
{
    /// <summary>Container states by precedence. A service shows the first of these states that any of its containers
    /// has.</summary>
    private static readonly string[] States = ["running", "restarting", "paused", "exited"];

    /// <summary>Limits each number from another node, so that no sum overflows.</summary>
    private const long NumberMax = 1L << 40;

    /// <param name="wanted">The requested name, or empty for all services. See <see cref="NameMatch"/>.</param>
    /// <returns>The rows: services in trouble first, then those with errors, then those with a backlog.</returns>
    public static List<ServiceRow> Merge(
        IEnumerable<NodeServices> nodes, IReadOnlyList<ServiceFinding> findings, bool showsDetails, string wanted = "",
        bool isCheck = false, TroubleSilences? silences = null)
    {
        List<NodeServices> answers = [.. nodes];
        var shares = ListShares(answers, findings);
        var absence = new GoneServices(answers);
        // For a check, prefer the matches that have containers. After the labels of a service have changed, its old
        // name can still have lines but no containers, and that match must not hide the containers.
        var withContainers = shares.FindAll(share =>
            isCheck && share.Part.Containers.Count > 0 && ServiceSelection.Match(wanted, share.Part) != NameMatch.None);
        var candidates = withContainers.Count > 0 ? withContainers : shares;
        var best = candidates.Min(share => (NameMatch?)ServiceSelection.Match(wanted, share.Part));
        // If a check names one run of a scheduled task, such as an Airflow pod, and that pod is gone, the task's other
        // pods must not be judged in its place.
        if (isCheck && best == NameMatch.TaskRun) shares.RemoveAll(share => share.IsOfCluster);
        // If the best match has no containers, match aliases too. Log files with the label job=nginx must not hide that
        // nginx.service has failed.
        var hasOnlyLines = !shares.Exists(share =>
            share.Part.Containers.Count > 0 && ServiceSelection.Match(wanted, share.Part) == best);
        var rows = new List<ServiceRow>();
        foreach (var namesakes in shares.GroupBy(share => share.Part.Name))
        {
            var projects = GroupByProject([.. namesakes]);
            foreach (var project in projects.Where(project => wanted.Length == 0 || project.Any(IsSelected)))
            {
                List<Share> own = [.. project];
                var isNamed = wanted.Length > 0 && own.Exists(share =>
                    ServiceSelection.Match(wanted, share.Part) is not (NameMatch.Project or NameMatch.None));
                if (!isNamed && own.TrueForAll(IsQuietJob)) continue;
                var row = showsDetails ? CreateDetailed(namesakes.Key, own, isNamed) : Create(namesakes.Key, own);
                row = row with
                {
                    Project = project.Key, IsGone = absence.IsGone(row, own), IsTroubleSilenced = silences?.Covers(own),
                };
                rows.Add(Identify(row, own, hasNamesake: projects.Count > 1));
            }
        }

        return Sort(rows);

        bool IsSelected(Share share) => (isCheck && ServiceSelection.IsServiceOrProject(wanted, share.Part))
            // A service that is named like a project must not hide the other services of that project.
            || share.Part.Project == wanted
            || (hasOnlyLines && ServiceSelection.Match(wanted, share.Part) == NameMatch.Alias)
            || (best != NameMatch.None && ServiceSelection.Match(wanted, share.Part) == best);
    }

    public static long[] AddUp(IEnumerable<IList<long>> trends)
    {
        var sum = new long[ServiceLimits.TrendBuckets];
        foreach (var trend in trends)
            for (var i = 0; i < Math.Min(sum.Length, trend.Count); i++) sum[i] += Math.Clamp(trend[i], 0, NumberMax);
        return sum;
    }

    private static List<Share> ListShares(IEnumerable<NodeServices> nodes, IReadOnlyList<ServiceFinding> findings)
    {
        var byHost = findings.Where(finding => !finding.IsOfWorkload).ToLookup(finding => finding.Host);
        var shares = nodes.OrderBy(node => node.Host, StringComparer.Ordinal).SelectMany(
            node => node.Report.Services,
            (node, part) => new Share(node, part, [.. byHost[node.Host].Where(finding => Concerns(finding, part))]))
            .ToList();
        // Give each finding that matches no reported service its own entry. Its host may not have answered, and a
        // workload's finding has no host.
        foreach (var finding in findings.Except(shares.SelectMany(share => share.Findings)).ToList())
        {
            var part = new ServicePart { Name = finding.Service, Project = finding.Project };
            if (finding.IsOfWorkload) part.ProjectLabel = PodLabels.Namespace;
            shares.Add(new Share(new NodeServices(finding.Host, new()), part, [finding]));
        }

        return shares.ConvertAll(new WorkloadIndex(shares).Join);
    }

    /// <summary>Whether the share is a Job without trouble or findings. Such a Job gets a row only if it is named or
    /// has lines.</summary>
    private static bool IsQuietJob(Share share) => share.IsOfCluster && share.Findings.Length == 0
        && share.Part.Containers.All(job => job.IsJudgedByName && ServiceJudge.GetTrouble(job) == ServiceTrouble.None);

    /// <summary>Groups the entries for one service name by project. Entries with neither a project nor a container, as
    /// from a writer's store, join the project if there is only one.</summary>
    private static ILookup<string, Share> GroupByProject(List<Share> namesakes)
    {
        var projects = namesakes.Where(share => share.Part.Project.Length > 0 || share.Part.Containers.Count > 0)
            .Select(share => share.Part.Project).Distinct().ToList();
        return namesakes.ToLookup(share => projects.Count == 1 ? projects[0] : share.Part.Project);
    }

    private static ServiceRow Identify(ServiceRow row, List<Share> shares, bool hasNamesake)
    {
        var hasEnded = row.ContainerCount == 0 || row.State is "exited" or "dead";
        return row with
        {
            Id = hasNamesake ? $"{row.Project}/{row.Name}" : row.Name,
            Filter = CreateFilter(row, shares, hasNamesake),
            Platform = shares.Exists(share => share.IsOfKubernetes) ? PlatformRow.Kubernetes : null,
            IsFinishedRun = hasEnded && row.Trouble.Length == 0 && GeneratedNames.IsGenerated(row.Name)
                && row.ContainerNames.Contains(row.Name.TrimStart('/')),
        };
    }

    private static string[] CreateFilter(ServiceRow row, List<Share> shares, bool hasNamesake)
    {
        if (shares.TrueForAll(share => share.IsOfKubernetes))
            return WorkloadIndex.CreateFilter(new ServiceKey(row.Project ?? "", row.Name), shares);
        var service = FilterTerms.Create("service", row.Name);
        return hasNamesake ? [service, .. CreateProjectTerms(row, shares)] : [service];
    }

    /// <returns>The search terms that select the lines of the row's project. Empty if no label identifies
    /// them.</returns>
    private static string[] CreateProjectTerms(ServiceRow row, List<Share> shares)
    {
        var label = ServiceOrigin.ProjectLabels.Intersect(shares.Select(share => share.Part.ProjectLabel))
            .FirstOrDefault();
        if (label is not null) return [FilterTerms.Create(label, row.Project ?? "")];
        var labels = shares.SelectMany(share => share.Part.ContainerLabels).Distinct().ToList();
        if (labels.Count == 1) return [FilterTerms.Create("container", labels[0])];
        // This row has no project, so exclude the services named PROJECT/NAME with a regular expression.
        var hasOnlyLines = row.ContainerNames.Count == 0;
        if (hasOnlyLines && row.Project == "") return [$"service!~{LogFilter.Quote($".+/{Regex.Escape(row.Name)}")}"];
        var hasUnlabelledLines = labels.Count == 0 && shares.Exists(share => share.Part.IsRead);
        if (hasUnlabelledLines || row.ContainerNames.Count == 0) return [];
        return [$"container=~{LogFilter.Quote($"/?({string.Join('|', row.ContainerNames.Select(Regex.Escape))})")}"];
    }

    private static List<ServiceRow> Sort(IEnumerable<ServiceRow> rows) =>
    [
        .. rows.OrderBy(row => TroubleWords.Parse(row.Trouble)).ThenByDescending(row => row.Errors > 0)
            .ThenByDescending(row => row.BacklogLines > 0).ThenBy(row => row.State is not ("running" or "logging"))
            .ThenBy(row => row.Name, StringComparer.Ordinal).ThenBy(row => row.Project, StringComparer.Ordinal),
    ];

    /// <summary>Returns the word's position in the order. A word that is not in it ranks last.</summary>
    private static uint Rank(string[] order, string word) => unchecked((uint)Array.IndexOf(order, word));

    private static bool Concerns(ServiceFinding finding, ServicePart part) => part.Containers.Count == 0
        ? part.Name == finding.Service && part.Project == finding.Project
        : part.Containers.Any(container =>
            container.Owner == finding.Service && (container.Project == finding.Project || container.IsOneOff));

    private static ServiceRow CreateDetailed(string name, List<Share> shares, bool isNamed) => Create(name, shares) with
    {
        Events = EventRows.Merge(ListEvents(shares)),
        ByHost = Sort(SelectHosts(shares).GroupBy(share => share.Host).Select(host => Create(host.Key, [.. host]))),
        Containers =
        [
            .. shares.SelectMany(share => share.Part.Containers, (share, own) => Describe(share, own, isNamed))
                .OrderBy(row => row.IsPod).ThenBy(row => TroubleWords.Parse(row.Trouble))
                .ThenBy(row => $"{row.Host} {row.Name}", StringComparer.Ordinal).Take(ServiceLimits.RowsMax),
        ],
    };

    private static IEnumerable<(string Host, ServiceEvent Event)> ListEvents(List<Share> shares) =>
        shares.SelectMany(share => share.Part.Events, (share, known) => (share.Host, known));

    private static List<Share> SelectHosts(List<Share> shares)
    {
        var hosts = shares.FindAll(share => !share.IsOfCluster);
        return hosts.TrueForAll(share => share.IsOnlyStored) ? hosts : hosts.FindAll(share => !share.IsOnlyStored);
    }

    private static ServiceRow Create(string name, List<Share> shares)
    {
        var hosts = SelectHosts(shares).Select(share => share.Host).Distinct().ToList();
        var parts = shares.ConvertAll(share => share.Part);
        var all = parts.SelectMany(part => part.Containers).Where(known => !WorkloadParts.IsPod(known)).ToList();
        var replicated = all.FindAll(known => known.HasWantedReplicas);
        var containers = all.TrueForAll(known => known.IsOneOff) ? all : all.FindAll(known => !known.IsOneOff);
        var findings = shares.SelectMany(share => share.Findings).OrderBy(GetTrouble);
        var troubles = findings.Select(GetTrouble).Concat(containers.Select(ServiceJudge.GetTrouble));
        var troubled = containers.FindAll(known => ServiceJudge.GetTrouble(known) != ServiceTrouble.None);
        var rate = Sum(parts.Where(part => part.HasLinesPerMinute).Select(part => part.LinesPerMinute));
        var labels = parts.SelectMany(part => part.ContainerLabels);
        var row = new ServiceRow(name)
        {
            State = containers.Select(container => container.State).MinBy(state => Rank(States, state))
                ?? rate switch { null => "unknown", > 0 => "logging", _ => "quiet" },
            Trouble = TroubleWords.Format(troubles.Append(ServiceTrouble.None).Min()),
            IsTroubleInherited = !findings.Any() && troubled.Count > 0 && troubled.All(known => known.IsInherited),
            HostCount = hosts.Count,
            Hosts = [.. hosts.Take(ServiceLimits.NamesMax)],
            ContainerCount = containers.Count,
            RunningCount = containers.Count(container => container.State == "running"),
            WantedReplicas = (long?)Sum(replicated.Select(workload => (double)workload.WantedReplicas)),
            ReadyReplicas = (long?)Sum(replicated.Select(workload => (double)workload.ReadyReplicas)),
            ContainerNames =
            [
                .. all.Select(container => container.Name).Union(labels.Select(label => label.TrimStart('/')))
                    .Take(ServiceLimits.NamesMax),
            ],
            LinesPerMinute = rate,
            BytesPerDay = parts.Exists(part => part.HasLinesPerMinute && !part.HasBytesPerDay)
                ? null : Sum(parts.Where(part => part.HasBytesPerDay).Select(part => Math.Round(part.BytesPerDay))),
            BacklogLines =
                (long?)Sum(parts.Where(part => part.HasBacklogLines).Select(part => 1.0 * part.BacklogLines)),
            HasMoreBacklog = shares.Exists(share =>
                share.Part.IsRead && (share.Node.Report.HasMoreBacklog || !share.Part.HasBacklogLines)),
            LastLineAgeSeconds = parts.Min(part => ToSeconds(part.HasLastLineAgeMs, part.LastLineAgeMs)),
            LineTrend = AddUp(parts.Select(part => part.Lines)),
            Deploys = Rollouts.Merge(shares.SelectMany(share => share.Part.Deploys, (share, own) => (share.Host, own))),
            FailedRun = EventRows.Merge(ListEvents(shares).Where(known => known.Event.IsLastRun)).FirstOrDefault(),
            Findings = [.. findings.Take(ServiceLimits.NamesMax)],
        };
        return AddErrors(shares, LineFigures.Complete(row, parts));
    }

    /// <summary>Adds the error counts to a row. A writer's store can have the same lines as the hosts' copies, so the
    /// larger count is used.</summary>
    private static ServiceRow AddErrors(List<Share> shares, ServiceRow row)
    {
        var counted = shares.FindAll(share => share.Part.Errors.Count > 0);
        if (counted.Count == 0) return row;
        var trend = counted.GroupBy(share => share.Part.IsCentral, share => share.Part.Errors)
            .Select(trends => AddUp(trends)).MaxBy(sum => sum.Sum())!;
        var lacksHosts = !counted.Exists(share => share.Part.IsCentral)
            && shares.Exists(share => share.Part.IsRead && share.Part.Errors.Count == 0);
        var lacksTime = !counted.Exists(share => share.Part.IsCentral)
            && counted.Exists(share => share.Part.HasMoreErrors);
        return row with
        {
            Errors = trend.Sum(), ErrorTrend = trend,
            HasMoreErrors = lacksHosts || lacksTime || counted.Exists(share => share.Node.Report.HasMoreErrors),
        };
    }

    private static double? Sum(IEnumerable<double> numbers)
    {
        var known = numbers.Where(double.IsFinite).ToList();
        return known.Count == 0 ? null : Math.Round(known.Sum(number => Math.Clamp(number, 0, long.MaxValue)), 2);
    }

    private static double? ToSeconds(bool isKnown, long milliseconds) => isKnown ? milliseconds / 1000.0 : null;

    private static ServiceTrouble GetTrouble(ServiceFinding finding) =>
        FindingKind.Find(finding.Check, isCritical: finding.Severity != "warning")?.Trouble ?? ServiceTrouble.Unhealthy;

    private static ContainerRow Describe(Share share, InstancePart container, bool isNamed) => new(
        container.Name, WorkloadParts.IsPod(container) ? container.Node : share.Host, container.Image, container.State,
        TroubleWords.Format(ServiceJudge.GetTrouble(container)),
        ToSeconds(container.HasUptimeMs, container.UptimeMs), container.HasRestarts ? container.Restarts : null,
        container.ExitCode, container.ExitReason, ToSeconds(container.HasExitAgeMs, container.ExitAgeMs),
        container.HasCpuNs ? container.CpuNs / 1e9 : null, container.HasMemoryBytes ? container.MemoryBytes : null)
    {
        Condition = ServiceJudge.GetWord(container), Platform = PlatformRow.GetName(container.Platform),
        IsOptional = container.IsOptional || (container.IsJudgedByName && !isNamed),
        StartError = container.Condition == ServiceCondition.FailedToStart ? container.Cause : "",
        Cause = container.Cause, Remedy = container.Remedy, IsJudgedByName = container.IsJudgedByName,
        WorkloadKind = WorkloadParts.IsWorkload(container) ? container.WorkloadKind : null,
        ReadyReplicas = container.HasReadyReplicas ? container.ReadyReplicas : null,
        WantedReplicas = container.HasWantedReplicas ? container.WantedReplicas : null,
        LogsCommand = MayLackLines(share, container)
            ? $"docker logs --tail 50 {ShellWord.Quote(container.Name)}" : null,
    };

    /// <summary>Whether Weir may have no lines of an exited container. Weir does not read a container that had exited
    /// before Weir's first start.</summary>
    private static bool MayLackLines(Share share, InstancePart container)
    {
        if (container.Platform != PlatformKind.Containers) return false;
        if (container.State != "exited" || container.IsOneOff) return false;
        var labels = share.Part.ContainerLabels;
        return labels.Count == 0 ? !share.Part.IsRead : !labels.Any(label => label.TrimStart('/') == container.Name);
    }
}

using System.Text.Json;
using Weir.Node.HostChecks.Model;
using Weir.Node.Platform.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Services;

/// <summary>Translates between the current <see cref="ServiceReport"/> and those of earlier releases, so that the rest
/// of this folder sees only the current form.</summary>
internal static class OlderReports
{
    /// <summary>Converts a report to the current form, in place. Afterwards each instance has its condition, as far as
    /// it can be derived.</summary>
    public static ServiceReport Upgrade(ServiceReport report, string host)
    {
        if (!report.HasProjects)
        {
            var parts = report.Services.SelectMany(SplitByProject).ToList();
            report.Services.Clear();
            report.Services.Add(parts);
        }

        // A node of release 0.9.0 sends the pattern of the pods' names, such as cart-*, but no workload. Derive the
        // workload from that pattern.
        foreach (var part in report.Services.Where(part => part.Workload.Length == 0 && part.PodGroups.Count > 0))
            part.Workload = PodNames.FindWorkloadOfGroup(part.PodGroups[0], host) ?? "";
        foreach (var instance in report.Services.SelectMany(part => part.Containers))
        {
            var hasCondition = instance.Condition != ServiceCondition.Unspecified && Enum.IsDefined(instance.Condition);
            if (hasCondition) instance.ConditionWord = ServiceJudge.Judge(instance.Condition).Word;
            else instance.Condition = ReadTrouble(instance);
            // A node before 0.9.0 does not list the platforms that it has checked, so add the platform of each reported
            // instance.
            if (!report.CheckedPlatforms.Contains(instance.Platform)) report.CheckedPlatforms.Add(instance.Platform);
        }

        return report;
    }

    /// <summary>Sets the fields that nodes of 0.7.0 and 0.8.0 read instead of the condition.</summary>
    public static void AddOlderFields(InstancePart instance)
    {
        var verdict = ServiceJudge.Judge(instance.Condition);
        instance.ConditionWord = verdict.Word;
        instance.IsOverdue = verdict.Trouble == ServiceTrouble.NotBack;
        instance.HasCrashed = verdict.Trouble == ServiceTrouble.Crashed;
        instance.IsUnhealthy = verdict.Trouble == ServiceTrouble.Unhealthy;
    }

    /// <summary>Builds a report for a node before 0.7.0, which only counts lines by stream and hour.</summary>
    /// <param name="since">The first hour that was requested.</param>
    /// <exception cref="JsonException">The counts are incomplete.</exception>
    public static ServiceReport ReadCounts(
        StreamCounts counts, int since, Member node, ListServices wanted, DateTimeOffset now)
    {
        if (counts.Streams?.All(stream => stream is { Labels: not null, Hours: not null }) != true)
            throw new JsonException("a stream is incomplete");
        var first = DateTimeOffset.UnixEpoch.AddHours(since).ToUnixTimeMilliseconds();
        var start = counts.HasEarlierLines ? first : Math.Max(first, counts.TopologySinceMs);
        var minutes = Math.Max(1, (now.ToUnixTimeMilliseconds() - start) / 60_000.0);
        var labelSets = new LabelSets();
        var services =
            from stream in counts.Streams
            let lane = node.State.Lanes.FirstOrDefault(
                known => known.Destination == stream.Destination && known.Tenant == stream.Tenant)
            where ServiceReporter.IsWanted(wanted, lane?.PushedAs ?? stream.Tenant)
            let labels = PushDecoder.ParseLabels(stream.Labels, labelSets)
            where labels is not null
            group stream by ServiceName.OfErrors(labels) into service
            let lines = service.GroupBy(stream => stream.Destination)
                .Max(copy => copy.SelectMany(stream => stream.Hours).Sum(hour => (double)hour.Entries))
            select new ServicePart { Name = service.Key, IsRead = true, LinesPerMinute = lines / minutes };
        return new ServiceReport { Services = { services } };
    }

    public static string DescribeCountingNodes(int count) =>
        $"{Amount.Of(count, "node runs", "nodes run")} a release before 0.7.0, which reports only findings and an "
        + "average rate of lines.";

    /// <summary>Whether the node must be asked again for all services. A node of 0.7.0 cannot find a service by its
    /// project or container.</summary>
    public static bool MayHaveMissed(ServiceReport report, ListServices wanted) =>
        !report.HasProjects && report.Services.Count == 0 && wanted.Name.Length > 0;

    /// <summary>Splits the single part that a node of 0.7.0 reports for all projects. Only the containers can be
    /// assigned to projects, not the lines.</summary>
    private static IEnumerable<ServicePart> SplitByProject(ServicePart part)
    {
        var projects = part.Containers.Where(container => !container.IsOneOff).ToLookup(container => container.Project);
        if (projects.Count <= 1) return [new ServicePart(part) { Project = projects.FirstOrDefault()?.Key ?? "" }];
        var lines = part.Clone();
        lines.Containers.Clear();
        lines.ContainerLabels.Clear();
        return projects.Select(own => new ServicePart { Name = part.Name, Project = own.Key, Containers = { own } })
            .Append(lines);
    }

    /// <returns>Unspecified unless the instance is in trouble.</returns>
    private static ServiceCondition ReadTrouble(InstancePart instance)
    {
        if (instance.State == "restarting" && instance.ExitReason != "finished") return ServiceCondition.Crashing;
        if (instance.Cause.Length > 0) return ServiceCondition.FailedToStart;
        if (instance.IsOverdue) return ServiceCondition.NotBack;
        if (instance.HasCrashed) return ServiceCondition.Crashed;
        return instance.IsUnhealthy ? ServiceCondition.Unhealthy : ServiceCondition.Unspecified;
    }
}

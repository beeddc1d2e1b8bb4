using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Weir.Node.Features;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Configuration.Formatting;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Planning;

/// <summary>On a writer, plans a folder: every affected host checks its file, and some also sample lines.</summary>
internal sealed class FleetPlanRoutes(FleetContext fleet) : IAdminRoutes
{
    public const string Route = "/api/v1/config/plan";

    /// <summary>Hosts that plan at the same time. It exceeds <see cref="PlanLimits.SampledHostsMax"/>, so that all
    /// samples cover the same period.</summary>
    private const int AskedMax = 400;

    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(250);

    /// <summary>The time limit of a plan. It is below the 100 s for which a command waits.</summary>
    private static readonly TimeSpan DurationMax = TimeSpan.FromSeconds(90);

    public void Map(IEndpointRouteBuilder routes) => routes.MapPost(Route, AnswerAsync).Describe(static () => new(
        "planFleet", "Predict the effect of a folder of configurations on the hosts", typeof(PlanReport))
    {
        Body = typeof(PlanRequest),
    });

    private async Task AnswerAsync(HttpContext context)
    {
        if (fleet.Directories is not { } directories)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest,
                "only a fleet's writers can plan a folder. On a host, pass an operator token with --token-file. To "
                + "plan for this node alone, specify a file.");
            return;
        }
        if (await PlanRequest.ReadAsync(context) is not { } request) return;
        var candidate = new Revision(request.Files);
        var roster = Roster.Read(fleet.Cluster.Members);
        var hosts = roster.Nodes.Where(node => !node.IsWriter && node.Absence?.Status != HostStatus.Retired).ToList();
        string[] errors =
        [
            .. RevisionCheck.FindErrors(candidate, directories.Defines),
            .. RevisionCheck.FindHostErrors(candidate, hosts),
        ];
        await AdminServer.JsonAsync(context, errors.Length > 0
            ? new PlanSummary().CreateReport("", 0) with { Errors = errors }
            : await PlanAsync(request, candidate, hosts, roster.Names, context.RequestAborted));
    }

    private async Task<PlanReport> PlanAsync(
        PlanRequest request, Revision candidate, List<Member> members, NodeNames names, CancellationToken cancel)
    {
        var (current, summary) = (fleet.FindCurrentRevision() ?? Revision.Empty, new PlanSummary());
        var hosts = members.ConvertAll(one => (Member: one, Row: Classify(one, names.Of(one.Id), current, candidate)));
        foreach (var (_, row) in hosts.Where(host => host.Row.Outcome != PlanOutcome.Changes)) summary.Add(row);

        // Interleave the hosts of different files, so that the sampled hosts cover every file.
        var affected = hosts.Where(host => host.Row.Outcome == PlanOutcome.Changes).Shuffle()
            .GroupBy(host => host.Row.File).SelectMany(same => same.Index()).OrderBy(one => one.Index)
            .Select(one => one.Item).ToList();
        var started = fleet.Time.GetTimestamp();
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = AskedMax, CancellationToken = cancel };
        await Parallel.ForAsync(0, affected.Count, parallel, async (index, token) =>
        {
            var (member, row) = affected[index];
            var wanted = new PlanConfiguration
            {
                Plan = Random.Shared.NextInt64(1, long.MaxValue), File = row.File, Text = candidate.Files[row.File!],
                SampleMs = index < request.Hosts ? (int)(request.SampleSeconds * 1000) : 0,
                SampleMsMax = (int)(request.SampleSecondsMax * 1000),
            };
            var plan = await AskAsync(member.Id, wanted, started, token);
            lock (summary) summary.Add(row, plan, wanted.SampleMs > 0);
        });

        var report = summary.CreateReport(
            ConfigurationDiff.Create(current.Sources, candidate.Sources), request.SampleSeconds);
        var unused = candidate.Files.Keys.Except(hosts.Select(host => host.Row.File ?? ""))
            .Where(file => current.Files.GetValueOrDefault(file) != candidate.Files[file])
            .Select(file => new PlanWarning(PlanWarning.NoHost, $"No managed host would use {file}.", []));
        return report with { Warnings = [.. report.Warnings, .. unused] };
    }

    internal static PlannedHost Classify(Member host, string name, Revision current, Revision candidate)
    {
        var file = candidate.FindFile(host);
        var outcome = host.State switch
        {
            _ when !host.IsLive => PlanOutcome.Offline,
            // An unmanaged host without a link (its age is zero) counts as offline: it may be restarting with other
            // flags or a newer release.
            { Managed: null } when host.Age == TimeSpan.Zero => PlanOutcome.Offline,
            { Managed: null } => PlanOutcome.Unmanaged,
            _ when file is null => PlanOutcome.NoFile,
            { Managed: { } running } when running.Revision == current.Id
                && current.Files.GetValueOrDefault(running.File) == candidate.Files[file] => PlanOutcome.Unchanged,
            _ => PlanOutcome.Changes,
        };
        return new PlannedHost(name, outcome, file);
    }

    private async Task<HostPlan> AskAsync(string host, PlanConfiguration wanted, long started, CancellationToken cancel)
    {
        while (fleet.Time.GetElapsedTime(started) < DurationMax)
        {
            var answer = await fleet.Cluster.Requests.AskAsync(host, new() { PlanConfiguration = wanted }, cancel);
            if (answer.IsError) return new() { Failure = answer.Error };
            if (!answer.Json.IsEmpty) return NodeAnswers.Read<HostPlan>(answer);
            await Task.Delay(TimeSpan.FromMilliseconds(wanted.SampleMs) + PollPeriod, fleet.Time, cancel);
            wanted = new PlanConfiguration { Plan = wanted.Plan };
        }
        return new() { Failure = $"no result within {DurationMax.TotalSeconds:0} s; try a shorter --sample" };
    }
}

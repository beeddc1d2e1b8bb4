using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Weir.Node.Application.Settings;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Formatting;
using Weir.Routing.Rollouts;

namespace Weir.Node.Application.Checking.Planning;

/// <param name="KeyFolder">Contains the <see cref="PlanKey"/>.</param>
/// <param name="RunsFolder">Whether the node is outside any cluster and its configuration is a folder.</param>
internal sealed record NodePlanSetup(string KeyFolder, bool RunsFolder);

/// <summary>Serves <c>/api/v1/plan</c>, which predicts the effect of a candidate configuration on this node
/// alone.</summary>
/// <remarks>Access to the API does not include the right to configure the node. Even the counts of a plan would let a
/// candidate test guesses about files, variables and redacted text. So unless the request is signed with the
/// <see cref="PlanKey"/>, the candidate must be the text that a reload would read.</remarks>
internal sealed class NodePlanRoutes(
    HostPlanner planner, NodeSettings settings, ConfigurationState state, string name,
    Func<ConfigurationReader> createReader) : IAdminRoutes
{
    public const string Route = "/api/v1/plan";

    private readonly PlanKey _key = new(Path.GetFullPath(settings.StoragePath));

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(Route, ShowSetupAsync).Describe(static () => new(
            "getPlanSetup", "Get the place of the key that signs a plan for this node", typeof(NodePlanSetup)));
        routes.MapPost(Route, AnswerAsync).Describe(static () => new(
            "planNode", "Predict the effect of a configuration on this node", typeof(PlanReport))
        {
            Body = typeof(PlanRequest),
        });
    }

    private async Task ShowSetupAsync(HttpContext context)
    {
        // A failure to store the key, as on a full disk, is ignored. Planning the node's own file needs no key.
        await _key.StoreAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await AdminServer.JsonAsync(context, new NodePlanSetup(
            _key.Folder, Directory.Exists(settings.Configuration) && Membership.Read(_key.Folder) is null));
    }

    private async Task AnswerAsync(HttpContext context)
    {
        if (await PlanRequest.ReadAsync(context) is not { } request) return;
        var given = new Revision(request.Files);
        var files = _key.IsProof(request.Proof ?? "", given) ? Place(given) : FindOnDisk(given);
        if (files is null)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status403Forbidden,
                "planning a new file requires read access to the node's storage folder. Run the command on the node "
                + "with sudo" + (settings.Configuration is { } path ? $", or save the change in {path} first." : "."));
            return;
        }

        var diff = ConfigurationDiff.Create(state.InForce?.Files ?? [], files);
        var plan = await planner.PlanAsync(
            createReader().ReadFiles(files), new SampleTimes(TimeSpan.FromSeconds(request.SampleSeconds)),
            context.RequestAborted);
        foreach (var (placed, own) in files.Zip(given.Files.Keys))
        {
            plan.Errors = plan.Errors.ConvertAll(
                error => error.Replace($"{placed.Name}:", $"{own}:", StringComparison.Ordinal));
        }
        var outcome = diff.Length > 0 ? PlanOutcome.Changes : PlanOutcome.Unchanged;
        var summary = new PlanSummary();
        summary.Add(
            new PlannedHost(name, outcome, string.Join(", ", given.Files.Keys)), plan, request.SampleSeconds > 0);
        await AdminServer.JsonAsync(context, summary.CreateReport(diff, request.SampleSeconds));
    }

    /// <summary>Names the files as a reload would find them, which determines <c>module_path</c>.</summary>
    private IReadOnlyList<SourceFile> Place(Revision given) =>
    [
        .. given.Files.Select(file => new SourceFile(
            Directory.Exists(settings.Configuration) ? Path.Combine(settings.Configuration, file.Key)
            : given.Files.Count == 1 && state.InForce?.Files is [var only] ? only.Name : file.Key, file.Value)),
    ];

    private IReadOnlyList<SourceFile>? FindOnDisk(Revision given) =>
        settings.Configuration is { } path && createReader().ReadPath(path).Files is var files
        && files.Select(file => file.Text).SequenceEqual(given.Files.Values) ? files : null;
}

using System.Globalization;
using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Configuration.Formatting;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The routes of <c>weir config</c>. Any writer validates a change, and passes it to the coordinator.
/// </summary>
internal sealed class ConfigRoutes(
    RolloutLog log, RevisionStore store, RevisionSync sync, WriterCluster cluster, Directories directories,
    Func<Members?> findMembers, TimeProvider time) : IAdminRoutes
{
    private const int UserLengthMax = 64;

    /// <summary>How long a change waits for the rollout coordinator. It is long enough to replace one that has
    /// died.</summary>
    private static readonly TimeSpan CoordinatorWithin = TimeSpan.FromSeconds(40);

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>The commands that this writer or the coordinator suggests when it rejects a change.</summary>
    private static readonly SuggestedCommand[] Suggested =
    [
        CommandCatalogue.ConfigHistory, CommandCatalogue.ConfigPlan, CommandCatalogue.ConfigResume,
        CommandCatalogue.ConfigRollback, CommandCatalogue.ConfigStatus, CommandCatalogue.Status,
    ];

    public void Map(IEndpointRouteBuilder routes)
    {
        const string Path = ConfigStatus.Path;
        routes.MapGet(Path, ShowStatusAsync).Describe(static () => new(
            "getConfigStatus", "Get the latest rollout and the revision of each host", typeof(ConfigStatus),
            ApiParameter.Text("host", "Only the hosts whose name contains this text."),
            ApiParameter.Integer("limit", "The most hosts.", 0, int.MaxValue)));
        routes.MapGet($"{Path}/history",
            context => AdminServer.JsonAsync(context, log.History.ConvertAll(RolloutEntry.Create)))
            .Describe(static () => new("listRollouts", "List the rollouts, newest first", typeof(List<RolloutEntry>)));
        routes.MapGet($"{Path}/history/{{number}}", ShowDiffAsync).Describe(static () => new(
            "getRolloutDiff", "Get the unified diff of a rollout", typeof(string)));
        routes.MapPost($"{Path}/apply", context => ChangeAsync(context, ValidateApply)).Describe(static () => new(
            "applyConfig", "Start a rollout", typeof(ConfigChanged)) { Body = typeof(ConfigChange) });
        routes.MapPost($"{Path}/rollback",
            context => ChangeAsync(context, (change, _) => new ChangeRequest { Rollback = change.Revision ?? "" }))
            .Describe(static () => new(
                "rollBackConfig", "Cancel the running rollout, or return to a revision", typeof(ConfigChanged))
            {
                Body = typeof(ConfigChange),
            });
        routes.MapPost($"{Path}/pause", context => ChangeAsync(context, (_, _) => new() { Pause = true }))
            .Describe(static () => new(
                "pauseRollout", "Pause the running rollout", typeof(ConfigChanged)) { Body = typeof(ConfigChange) });
        routes.MapPost($"{Path}/resume", context => ChangeAsync(context, (_, _) => new() { Pause = false }))
            .Describe(static () => new(
                "resumeRollout", "Resume a paused rollout", typeof(ConfigChanged)) { Body = typeof(ConfigChange) });
    }

    private IEnumerable<Member> ListHosts() => findMembers() is { } members ? Roster.Read(members).Hosts : [];

    private Task ShowStatusAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var limit = int.TryParse(query["limit"], CultureInfo.InvariantCulture, out var given) ? given : int.MaxValue;
        return AdminServer.JsonAsync(context, ConfigStatus.Create(log, ListHosts(), $"{query["host"]}", limit));
    }

    private Task ShowDiffAsync(HttpContext context)
    {
        var number = (string)context.Request.RouteValues["number"]!;
        return log.All.Find(one => $"{one.Number}" == number) is { } record
            && store.Find(record.PreviousRevision) is { } before && store.Find(record.Revision) is { } after
            ? AdminServer.TextAsync(
                context, StatusCodes.Status200OK, ConfigurationDiff.Create(before.Sources, after.Sources))
            : ErrorResponse.WriteAsync(context, StatusCodes.Status404NotFound,
                $"this writer does not have rollout {number} or its files; see {CommandCatalogue.ConfigHistory}",
                CommandCatalogue.ConfigHistory);
    }

    private async Task ChangeAsync(HttpContext context, Func<ConfigChange, List<string>, ChangeRequest> validate)
    {
        try
        {
            var (change, warnings) = (await ReadChangeAsync(context), new List<string>());
            var request = validate(change, warnings);
            var via = context.Features.Get<TokenRecord>() is { } token
                ? $"token {token.Name}" : $"on {directories.Known.Self.Name}";
            var user = TerminalText.Line(change.User is [_, ..] given ? given : "unknown");
            request.Author = $"{user[..Math.Min(user.Length, UserLengthMax)]} ({via})";
            var answer = await SendAsync(request, context.RequestAborted);
            await (answer.Rollout is null
                ? ErrorResponse.WriteAsync(context, StatusCodes.Status409Conflict, answer.Problem, Suggested)
                : AdminServer.JsonAsync(context,
                    new ConfigChanged(RolloutEntry.Create(answer.Rollout), [.. warnings, .. answer.Warnings])));
        }
        catch (JsonException malformed)
        {
            var fields = JsonText.TypeOf<ConfigChange>().Properties.Select(field => field.Name);
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest,
                $"the body is invalid at {malformed.Path}: expected a JSON object with {string.Join(", ", fields)}");
        }
        catch (InvalidDataException invalid)
        {
            await ErrorResponse.WriteAsync(context, StatusCodes.Status400BadRequest, invalid.Message, Suggested);
        }
    }

    private static async Task<ConfigChange> ReadChangeAsync(HttpContext context)
    {
        context.Features.Get<IHttpMaxRequestBodySizeFeature>()!.MaxRequestBodySize = RevisionService.MessageBytesMax;
        var change = context.Request.HasJsonContentType()
            ? await context.Request.ReadFromJsonAsync(JsonText.TypeOf<ConfigChange>(), context.RequestAborted) : null;
        return change is { TrialSeconds: >= 0 and <= ConfigChange.TrialSecondsMax }
            && change.Files?.ContainsValue(null!) != true ? change : throw new InvalidDataException(
                "expected application/json: an object with files (texts by name) and trial_seconds from 0 to "
                + $"{ConfigChange.TrialSecondsMax} for an apply, or with an optional revision for a rollback");
    }

    private ChangeRequest ValidateApply(ConfigChange change, List<string> warnings)
    {
        var revision = new Revision(change.Files ?? []);
        var hosts = ListHosts().ToList();
        List<string> errors =
        [
            .. RevisionCheck.FindErrors(revision, directories.Defines),
            .. RevisionCheck.FindHostErrors(revision, hosts),
        ];
        if (errors.Count > 0)
        {
            throw new InvalidDataException(
                errors[0].Split('\n')[0] + (errors.Count > 1 ? $" (and {errors.Count - 1} more)" : ""));
        }

        warnings.AddRange(revision.Files.Keys.Except(hosts.Where(host => host.IsLive).Select(revision.FindFile))
            .Select(file => $"{file} matches no managed host that is online, so no canary tests it"));
        var (controls, trialMs) = (change.ParseControls(), (long)(change.TrialSeconds * 1000));
        var stable = RolloutLog.GetStable(log.Latest).Revision;
        var rollout = new ManagedRollout(
            revision.Id, stable, id => id == revision.Id ? revision : store.Find(id), log.IsUnknown);
        var changed = hosts.FindAll(host => host.IsLive && rollout.Changes(host));
        if (controls?.Canaries.FirstOrDefault(one => !changed.Exists(host => RolloutPolicy.Selects(one, host)))
            is { } unmatched && revision.Id != stable)
        {
            throw new InvalidDataException($"--canary {TerminalText.Line(unmatched)} matches no online managed host "
                + $"whose file changes; {CommandCatalogue.ConfigPlan} lists those hosts");
        }

        return new ChangeRequest
        {
            Apply = new RevisionFiles { Files = { revision.Files } }, TrialMs = trialMs, Controls = controls,
            ConsentMs = change.Yes == false ? trialMs : 0,
        };
    }

    private async Task<ChangeAnswer> SendAsync(ChangeRequest request, CancellationToken cancel)
    {
        // Stop retrying once the latest rollout changes: a failed call may have taken effect, and a repeated rollback
        // would go back twice.
        var (before, deadline) = (ReadLatest(), time.GetUtcNow() + CoordinatorWithin);
        for (var attempt = 0; time.GetUtcNow() < deadline && ReadLatest() == before; attempt++)
        {
            try
            {
                if (cluster.Members is [_, ..] members)
                {
                    return await sync.CreateClient(members[attempt % members.Count].Address)
                        .ChangeAsync(request, deadline: deadline.UtcDateTime, cancellationToken: cancel);
                }
            }
            catch (RpcException)
            {
                // That writer is not the coordinator, or is unreachable.
            }

            await Task.Delay(RetryAfter, time, cancel);
        }

        return new ChangeAnswer
        {
            Problem = $"no coordinating writer has confirmed the change; check {CommandCatalogue.ConfigHistory} and "
                + $"{CommandCatalogue.Status}, then try again",
        };

        (long, RolloutState) ReadLatest() => log.Latest is { } latest ? (latest.Id, latest.State) : default;
    }
}

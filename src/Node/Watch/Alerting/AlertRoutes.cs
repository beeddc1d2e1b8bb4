using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.Alerting.State;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting;

/// <summary><c>/api/v1/alerts</c>. Each writer answers from its own replica of the state.</summary>
internal sealed class AlertRoutes(Func<AlertService?> getService) : IAdminRoutes
{
    public const string Path = "/api/v1/alerts";

    public const string HostHint = "this node is a host, and the writers evaluate the alerts: use a writer, or set an "
        + "operator token in " + AdminToken.Variable;

    private const int UncheckedMax = 100;

    private static readonly TimeSpan SilenceMax = TimeSpan.FromDays(366);

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(Path, context => ServeAsync(context, ListAsync)).Describe(static () => new(
            "listAlerts", "List the alerts and silences", typeof(AlertsAnswer), ApiParameter.Tenant));
        routes.MapPost($"{Path}/test", context => ServeAsync(context, TestAsync)).Describe(static () => new(
            "testAlertReceivers", "Send a test message to each receiver", typeof(List<NotificationTest>)));
        routes.MapPost($"{Path}/silence", context => ServeAsync(context, SilenceAsync)).Describe(static () => new(
            "silenceAlerts", "Mute the alerts that have these labels", typeof(SilenceView),
            ApiParameter.Text("match", "LABEL=VALUE.") with { IsRequired = true, IsRepeatable = true },
            ApiParameter.Text("for", "The duration, such as 2h.") with { IsRequired = true },
            ApiParameter.Text("comment", "The reason, for other operators.")));
        routes.MapPost($"{Path}/unsilence", context => ServeAsync(context, UnsilenceAsync)).Describe(static () => new(
            "endSilence", "End a silence", typeof(SilenceView),
            ApiParameter.Text("id", "The id of the silence.") with { IsRequired = true }));
    }

    private Task ServeAsync(HttpContext context, Func<HttpContext, AlertService, Task> serve) => getService() switch
    {
        null => AdminServer.TextAsync(context, StatusCodes.Status409Conflict, "this node runs without alerts"),
        { Context.IsHost: true, Settings.Options.WhenCutOff: false } when HttpMethods.IsPost(context.Request.Method) =>
            AdminServer.TextAsync(context, StatusCodes.Status409Conflict, HostHint),
        var service => serve(context, service),
    };

    private static Task ListAsync(HttpContext context, AlertService service)
    {
        var (node, settings, now) = (service.Context, service.Settings, service.Context.Now);
        var tenants = context.Features.Get<TenantScope>()?.Tenants;
        var wanted = TenantSelections.ReadTenants(context);
        var evaluator = (node.IsWriter ? node.Cluster.Members.Writers : [node.Cluster.Self.Id])
            .Select(id => node.Cluster.Members.Find(id)?.State)
            .FirstOrDefault(one => one?.Alerting?.IsEvaluating == true);
        var state = service.State.List();
        if (tenants is not null) // a reader limited to tenants must not see container data
            foreach (var copy in state.Events) copy.Annotations.Remove(HostAlerts.DeployAnnotation);
        var shown = settings.IsConfigured || node.IsWriter ? state
            : node.IsHost ? AlertListing.Empty : state.SelectFindings();
        var gaps = tenants is null ? service.Hosts.ListUnchecked() : [];
        var platforms = tenants is null ? service.Hosts.ListCheckedPlatforms() : [];
        var answer = new AlertsAnswer(
            settings.IsConfigured, node.IsWriter ? "writer" : node.IsHost ? "host" : "standalone",
            evaluator?.Name ?? "", settings.Rules.Count, settings.Receivers.ConvertAll(receiver => receiver.Name),
            [.. Show(shown.Active, HasReceiver).OrderBy(alert => alert.State + alert.Name, StringComparer.Ordinal)],
            [.. Show(shown.Resolved.Concat(shown.Events).Reverse(), _ => null)
                .OrderByDescending(alert => alert.ResolvedAt).Take(AlertLimits.HistoryMax)],
            [.. state.Silences.Where(one => one.Value.EndsAt > now).Select(it => Describe(it.Key, it.Value))],
            [.. shown.MissingNodes.Where(one => node.IsWriter || one.Status == CountStatus.Blocked)
                .Select(one => new UncountedNode(one.Name, one.Status.ToString().ToLowerInvariant()))])
        {
            IsReadOnly = context.Features.Get<TokenRecord>()?.Role == TokenRole.Reader,
            IsLimitedToTenants = tenants is not null,
            Learning = tenants is not null ? []
                : [.. shown.Learning.Select(rule => new LearningRule(rule.Name, ToTime(rule.Until)))],
            WithheldErrors = tenants is not null ? 0 : shown.WithheldKinds,
            UnroutedRules = tenants is not null ? 0
                : settings.Rules.Count(rule => !settings.Receivers.Exists(receiver => receiver.MayAccept(rule))),
            UnroutedAlerts = tenants is not null ? [] : [.. settings.FindUnrouted(shown.Active)],
            ChecksContainers = platforms.Contains(PlatformKind.Containers),
            ChecksUnits = platforms.Contains(PlatformKind.Systemd),
            ChecksWorkloads = platforms.Contains(PlatformKind.Kubernetes),
            WithholdsWorkloadFindings = platforms.Contains(PlatformKind.Kubernetes)
                && !settings.Receivers.Exists(receiver => receiver.TakesWorkloads),
            LacksWorkloadWatcher = settings.SendsWorkloads && !platforms.Contains(PlatformKind.Kubernetes)
                && !node.IsHost && tenants is null,
            SendsHostFindings = settings is { HostChecks: not null, Receivers.Count: > 0 } && !node.IsHost,
            Unchecked = [.. gaps.Take(UncheckedMax)],
            UncheckedCount = gaps.Count,
        };
        return AdminServer.JsonAsync(context, Complete(answer));

        bool? HasReceiver(AlertRecord alert) =>
            node.IsHost ? null : settings.Receivers.Exists(receiver => receiver.Accepts(alert));

        IEnumerable<AlertView> Show(IEnumerable<AlertRecord> alerts, Func<AlertRecord, bool?> hasReceiver) => alerts
            .Where(alert => wanted is null || (alert.Tenant.Length > 0 && wanted.Contains(alert.Tenant)))
            .Select(alert => Describe(alert, state.IsSilenced(alert, now)) with { HasReceiver = hasReceiver(alert) });
    }

    /// <summary>Adds the notes on findings, except on a host, which does not know the settings of its writers. Removes
    /// the settings for a reader that is limited to tenants.</summary>
    private static AlertsAnswer Complete(AlertsAnswer answer)
    {
        answer = answer with { NotesOnFindings = [] };
        if (answer.IsLimitedToTenants)
            return answer with { Evaluator = "", Rules = 0, Receivers = [], Silences = [], MissingNodes = [] };
        if (answer.Role == "host") return answer;
        return answer with { NotesOnFindings = [.. FindingNotes.List(answer, advisesEarly: true)] };
    }

    private static async Task TestAsync(HttpContext context, AlertService service)
    {
        var results = await service.Receivers.TestAsync(context.RequestAborted);
        await AdminServer.JsonAsync(
            context, results.ConvertAll(result => new NotificationTest(result.Name, result.Error, result.Note)));
    }

    /// <summary>Reads its arguments from query parameters, because the history of operator actions records the
    /// query.</summary>
    private static Task SilenceAsync(HttpContext context, AlertService service)
    {
        var (query, now) = (context.Request.Query, service.Context.Now);
        if (!LogQlQuantity.TryDuration($"{query["for"]}", out var duration)
            || duration.Ticks <= 0 || duration > SilenceMax)
            return RejectAsync(context, $"expected a duration such as 2h, up to {SilenceMax.Days}d");
        var endsAt = now + (long)duration.TotalMilliseconds;
        var silence = new SilenceRecord
        {
            StartsAt = now, EndsAt = endsAt, KeptUntil = endsAt, Comment = $"{query["comment"]}",
            Author = context.Features.Get<TokenRecord>()?.Name ?? "", KindsRevision = ErrorFingerprint.Revision,
        };
        foreach (var matcher in query["match"].DefaultIfEmpty())
        {
            if (matcher?.Split('=', 2) is not [var name, [not '~', ..] value] || !LabelText.IsName(name)
                || !silence.Matchers.TryAdd(name, value))
                return RejectAsync(context, "expected LABEL=VALUE with each label once, such as node=web-3");
        }

        var stored = service.State.AddOrExtendSilence(RandomNumberGenerator.GetHexString(8, lowercase: true), silence);
        return stored is var (id, record)
            ? AdminServer.JsonAsync(context, Describe(id, record))
            : RejectAsync(context, $"there are {AlertLimits.SilencesMax} silences: end some first");
    }

    private static Task UnsilenceAsync(HttpContext context, AlertService service)
    {
        var id = $"{context.Request.Query["id"]}";
        if (service.State.EndSilence(id, service.Context.Now) is not { } silence)
        {
            return ErrorResponse.WriteAsync(context, StatusCodes.Status400BadRequest,
                $"no silence has this id: {CommandCatalogue.Alerts} lists them", CommandCatalogue.Alerts);
        }

        return AdminServer.JsonAsync(context, Describe(id, silence));
    }

    private static Task RejectAsync(HttpContext context, string reason) =>
        AdminServer.TextAsync(context, StatusCodes.Status400BadRequest, reason);

    private static AlertView Describe(AlertRecord alert, bool isSilenced) => new(
        AlertRule.Hash($"{alert.Key} {alert.ActiveAt}"), alert.Name,
        alert.IsEvent ? "event"
            : alert.ResolvedAt > 0 ? "resolved" : isSilenced ? "silenced" : alert.FiredAt > 0 ? "firing" : "pending",
        alert.Labels.ToDictionary(), alert.Annotations.ToDictionary(),
        alert.Tenant.Length > 0 && double.IsFinite(alert.Value) ? alert.Value : null, alert.Example,
        Notification.CreateSearchLink(alert), ToTime(alert.ActiveAt),
        alert.IsEvent ? ToTime(alert.ActiveAt) : alert.ResolvedAt > 0 ? ToTime(alert.ResolvedAt) : null)
    {
        Check = HostCheckKind.Find(alert)?.Id,
        Commands = [.. alert.Commands],
    };

    private static SilenceView Describe(string id, SilenceRecord silence) => new(
        id, silence.Matchers.ToDictionary(), ToTime(silence.StartsAt), ToTime(silence.EndsAt), silence.Author,
        silence.Comment);

    private static DateTimeOffset ToTime(long milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);
}

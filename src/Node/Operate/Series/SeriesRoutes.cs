using Weir.Node.Features;
using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Operate.Series;

/// <summary><c>/api/v1/series</c>: the series that all nodes send by remote write.</summary>
internal sealed class SeriesRoutes(FleetContext fleet) : IAdminRoutes
{
    public const string Path = "/api/v1/series";

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(Path, AnswerAsync).Describe(static () => new(
        "observeSeries", "Count the series that all nodes send by remote write", typeof(SeriesAnswer),
        ApiParameter.Text("metric", "Only this metric."),
        ApiParameter.Text("by", "The grouping: metric, tenant, node or the name of a label."),
        ApiParameter.Text("drop", "A regular expression for the metrics that a rule should drop."),
        ApiParameter.Tenant, ApiParameter.Node,
        ApiParameter.Integer("limit", "The most rows.", 1, SeriesLimits.RowsMax),
        ApiParameter.Integer("seconds", "The longest observation.", 1, SeriesLimits.SecondsMax),
        ProgressEvents.DescribeParameter()));

    private async Task AnswerAsync(HttpContext context)
    {
        try
        {
            var asked = new SearchParameters(context, fleet.Time.GetUtcNow());
            var query = SeriesQuery.Read(asked, context.Features.Get<TenantScope>()?.Tenants);
            if (query is { IsConfined: true, Drop: not null })
            {
                await AdminServer.TextAsync(context, StatusCodes.Status403Forbidden,
                    "a rule describes the configuration of hosts; use a token that is not limited to tenants");
                return;
            }

            var roster = asked.ReadRoster(fleet.Cluster.Members);
            var observation = new FleetObservation(fleet.Cluster, roster, asked.ReadNodes(roster), query, fleet.Time);
            await ReportAsync(context, query, observation, asked.ReadFlag("progress"));
        }
        catch (InvalidDataException mistake)
        {
            if (context.Response.HasStarted)
                await ProgressEvents.SendAsync(context, ProgressEvents.Failure, mistake.Message);
            else await ErrorResponse.WriteAsync(
                context, StatusCodes.Status400BadRequest, mistake.Message, CommandCatalogue.Nodes);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has disconnected, and the nodes have been told to stop.
        }
    }

    private async Task ReportAsync(HttpContext context, SeriesQuery query, FleetObservation observation, bool streams)
    {
        var report = new SeriesReport(query, fleet);
        var basis = await observation.RunAsync(
            report.Add,
            progress => streams ? ProgressEvents.SendAsync(context, ProgressEvents.Progress, progress)
                : Task.CompletedTask,
            context.RequestAborted);
        var answer = report.Complete(basis);
        await (streams ? ProgressEvents.SendAsync(context, ProgressEvents.Report, answer)
            : AdminServer.JsonAsync(context, answer));
    }
}

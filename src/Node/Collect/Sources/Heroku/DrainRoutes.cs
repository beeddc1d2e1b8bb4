using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Heroku;

/// <summary>The HTTP routes of <c>loki.source.heroku</c>.</summary>
internal sealed class DrainRoutes(
    IComponentHost host, PushIntake intake, PushBudget budget, ApiMetrics metrics, PushAccess access,
    Func<HerokuSourceOptions> options)
    : PushRoutes(host, intake, budget, metrics, access, options, "a Heroku log drain")
{
    private const string Path = "/heroku/api/v1/drain";

    private readonly IComponentHost _host = host;
    private readonly Func<HerokuSourceOptions> _options = options;

    private readonly Metric _malformed = host.Events.Metrics.Counter("loki_source_heroku_drain_parsing_errors_total",
        "Number of parsing errors while receiving Heroku messages", "component_id").With(host.Id);

    public override void Map(IEndpointRouteBuilder routes)
    {
        // Include the query string in the digest by which retries are recognized. The URL's parameters can become
        // labels, so equal bodies with different parameters are different pushes.
        routes.MapPost(Path, context => AnswerAsync(context, Path, $"{Path}{context.Request.QueryString}"));
        routes.MapGet("/healthy", context => AdminServer.TextAsync(context, StatusCodes.Status200OK, "healthy"));
    }

    protected override PushedBatches Read(
        HttpRequest request, string tenant, string form, ReadOnlySpan<byte> body, PushShare share)
    {
        var parameters = request.Query.Select(parameter => KeyValuePair.Create(
            $"__heroku_drain_param_{parameter.Key}", string.Join(',', parameter.Value.ToArray())));
        var drained = new DrainedLines(new ReceivedLines(_host, tenant, share), _options(), [.. parameters]);
        try
        {
            drained.Read(body);
        }
        catch (PushException)
        {
            _malformed.Increment();
            throw;
        }

        _malformed.Add((long)drained.Malformed);
        return drained.Batches;
    }
}

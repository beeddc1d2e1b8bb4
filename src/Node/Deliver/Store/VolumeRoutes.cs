using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>Loki's <c>index/volume</c> and <c>index/volume_range</c>, which return the bytes of lines by stream or
/// label, largest first. Grafana's Logs Drilldown starts with these requests.</summary>
internal sealed class VolumeRoutes(StoreReader reader, TimeProvider time) : IAdminRoutes
{
    private const int LimitDefault = 100;
    private const int LimitMax = 5000;
    private const long HourNanoseconds = 3600 * UnixNanoseconds.PerSecond;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapMethods(
            "/loki/api/v1/index/volume", ["GET", "POST"], context => AnswerAsync(context, isRange: false));
        routes.MapMethods(
            "/loki/api/v1/index/volume_range", ["GET", "POST"], context => AnswerAsync(context, isRange: true));
    }

    private async Task AnswerAsync(HttpContext context, bool isRange)
    {
        var request = await QueryRequest.ReadAsync(context, time, HourNanoseconds);
        if (!request.TryCheck(LimitDefault, LimitMax, out var fault))
        {
            await LokiAnswer.RefuseAsync(context, fault);
            return;
        }

        try
        {
            var selector = LogQlParser.ParseSelectorAlone(request.Query);
            var targets = string.Join(',', await LokiAnswer.ParametersAsync(context, "targetLabels"))
                .Split(',', StringSplitOptions.RemoveEmptyEntries);
            var isByLabel = await LokiAnswer.ParametersAsync(context, "aggregateBy") is ["labels", ..];
            string[] matched = [.. selector.Matchers.Select(matcher => matcher.Name)];
            var names = targets.Length > 0 || isByLabel ? targets : matched;
            // As in Loki, a stream must have each target label that the selector does not mention.
            var required = targets.Except(matched).Select(name => new LabelMatcher(name, MatchKind.NotEqual, "", null));
            selector = new StreamSelector([.. selector.Matchers, .. required]);
            var steps = isRange ? MetricEvaluation.Steps(request.From, request.To, request.Step) : [request.To];
            var span = TimeSpan.FromTicks(
                (isRange ? request.Step : request.To - request.From) / TimeSpan.NanosecondsPerTick);
            var evaluation = new MetricEvaluation((entries, found) => reader.Read(
                StoreRoutes.TenantOf(context), entries with { Warn = warning => LokiAnswer.Warn(context, warning) },
                entry => Regroup(entry, names, isByLabel, found), context.RequestAborted));
            var volumes = evaluation.Evaluate(
                new RangeQuery("bytes_over_time", new LogQuery(selector, []), span, TimeSpan.Zero), steps);
            await LokiAnswer.WriteResultAsync(context, isRange ? "matrix" : "vector", json =>
            {
                foreach (var volume in volumes.OrderByDescending(volume => volume.Total).Take(request.Limit))
                    volume.Write(json, steps, isRange);
            });
        }
        catch (Exception refused) when (refused is LogQlException or StoreLimitException)
        {
            await LokiAnswer.RefuseAsync(context, refused.Message);
        }
    }

    /// <summary>Counts an entry under the requested labels: either once, or once for each label name.</summary>
    /// <param name="names">The label names to keep; empty for all labels of the stream.</param>
    private static void Regroup(FoundEntry entry, string[] names, bool isByLabel, Action<FoundEntry> found)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in entry.Stream!.Labels)
        {
            if (names.Length > 0 && !names.Contains(name)) continue;
            if (isByLabel) found(entry with { Labels = new Dictionary<string, string> { [name] = "" } });
            else labels[name] = value;
        }

        if (!isByLabel) found(entry with { Labels = labels });
    }
}

using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Ledger;

/// <summary>The number of lines that a service wrote.</summary>
/// <param name="Label">The label whose value is the service's name.</param>
/// <param name="Errors">The number of lines with level error or higher. Null if the service's streams have no level
/// label.</param>
internal sealed record ServiceVolume(string Name, string Label, long Lines, long? Errors);

/// <param name="Since">The beginning of the first hour.</param>
/// <param name="Services">The services with the most lines, the largest first.</param>
/// <param name="More">The number of services that are not listed.</param>
internal sealed record ServicesAnswer(DateTimeOffset Since, IReadOnlyList<ServiceVolume> Services, int More);

/// <summary><c>/api/v1/services</c>: the numbers of lines and errors of each service, on all nodes. They cover the
/// current clock hour and the one before it.</summary>
internal sealed class ServiceRoutes(Participation cluster, TimeProvider time) : IAdminRoutes
{
    private const int ServicesMax = 100;

    private static readonly TimeSpan Recent = TimeSpan.FromHours(1);

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/services", AnswerAsync)
        .Describe(static () => new(
            "countServiceLines", "Count each service's lines since the last full hour", typeof(ServicesAnswer)));

    private async Task AnswerAsync(HttpContext context) =>
        await AdminServer.JsonAsync(context, await ReadAsync(context.RequestAborted));

    private async Task<ServicesAnswer> ReadAsync(CancellationToken cancel)
    {
        var since = SinceParameter.HourOf(time.GetUtcNow() - Recent);
        var from = (int)(since - DateTimeOffset.UnixEpoch).TotalHours;
        var (counts, _) = await NodeAnswers.CountStreamsAsync(cluster, "{}", from, cancel);
        long CountRecent(CountedStream stream) => stream.Hours.Sum(hour => hour.Hour >= from ? hour.Entries : 0);
        var labelSets = new LabelSets();
        var services = counts
            .SelectMany(count => count.Streams
                // A stream that goes to several destinations is counted only once.
                .GroupBy(stream => stream.Labels)
                .Select(copies => (Labels: copies.Key, Lines: copies.Max(CountRecent))))
            .Select(stream => Read(stream.Labels, stream.Lines, labelSets)).OfType<ServiceVolume>()
            .GroupBy(part => (part.Name, part.Label))
            .Select(parts => new ServiceVolume(
                parts.Key.Name, parts.Key.Label, parts.Sum(part => part.Lines),
                parts.All(part => part.Errors is null) ? null : parts.Sum(part => part.Errors ?? 0)))
            .OrderByDescending(service => service.Lines).ThenBy(service => service.Name, StringComparer.Ordinal)
            .ToList();
        return new ServicesAnswer(since, [.. services.Take(ServicesMax)], Math.Max(0, services.Count - ServicesMax));
    }

    /// <returns>Null if the stream has no lines or invalid labels, or if no label names a service or a file.</returns>
    private static ServiceVolume? Read(string text, long lines, LabelSets labelSets)
    {
        if (lines == 0 || PushDecoder.ParseLabels(text, labelSets) is not { } stream) return null;
        Label? file = stream.TryGet("filename", out var path) ? new Label("filename", path) : null;
        if ((ServiceName.FindUnit(stream) ?? ServiceName.Find(stream) ?? file) is not { } service) return null;
        long? errors = LineLevels.OfStream(stream) is not { } level ? null : level >= LineLevel.Error ? lines : 0;
        return new ServiceVolume(service.Value, service.Name, lines, errors);
    }
}

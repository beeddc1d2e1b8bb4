using System.Text;
using Weir.Node.Operations.Requests;
using Weir.Node.Platform.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operations.Ledger;

/// <summary>What a service wrote.</summary>
/// <param name="Label">The label whose value names it.</param>
/// <param name="Errors">Lines whose level says so; null where its lines have no label for the level.</param>
internal sealed record ServiceVolume(string Name, string Label, long Lines, long? Errors);

/// <param name="Since">The beginning of the first hour.</param>
/// <param name="Services">Those with most lines, the largest first.</param>
/// <param name="More">How many others there are.</param>
internal sealed record ServicesAnswer(DateTimeOffset Since, IReadOnlyList<ServiceVolume> Services, int More);

/// <summary><c>/api/v1/services</c>: lines and errors of each service in the last hour, on all nodes.</summary>
internal sealed class ServiceRoutes(Participation cluster, TimeProvider time) : IAdminRoutes
{
    private const int ServicesMax = 100;

    private static readonly TimeSpan Recent = TimeSpan.FromHours(1);

    // The first that a stream has names its service.
    private static readonly string[] Names = ["service_name", "service", "app", "container", "job", "filename"];

    private static readonly string[] Levels = ["level", "detected_level", "severity"];

    private static readonly HashSet<string> Errors =
        new(["error", "err", "critical", "crit", "fatal", "alert", "emerg", "panic"], StringComparer.OrdinalIgnoreCase);

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/services", async context =>
        await AdminServer.JsonAsync(context, await ReadAsync(context.RequestAborted)));

    private async Task<ServicesAnswer> ReadAsync(CancellationToken cancel)
    {
        var since = SinceParameter.HourOf(time.GetUtcNow() - Recent);
        var (counts, _) = await NodeAnswers.CountStreamsAsync(
            cluster, "{}", (int)(since - DateTimeOffset.UnixEpoch).TotalHours, cancel);
        var services = counts
            .SelectMany(count => count.Streams
                // What goes to several destinations was written once.
                .GroupBy(stream => stream.Labels)
                .Select(copies => (Labels: copies.Key, Lines: copies.Max(copy => copy.Hours.Sum(one => one.Entries)))))
            .Select(stream => Read(stream.Labels, stream.Lines)).OfType<ServiceVolume>()
            .GroupBy(part => (part.Name, part.Label))
            .Select(parts => new ServiceVolume(
                parts.Key.Name, parts.Key.Label, parts.Sum(part => part.Lines),
                parts.All(part => part.Errors is null) ? null : parts.Sum(part => part.Errors ?? 0)))
            .OrderByDescending(service => service.Lines).ThenBy(service => service.Name, StringComparer.Ordinal)
            .ToList();
        return new ServicesAnswer(since, [.. services.Take(ServicesMax)], Math.Max(0, services.Count - ServicesMax));
    }

    /// <returns>Null: nothing came, or no label names a service.</returns>
    private static ServiceVolume? Read(string stream, long lines)
    {
        var labels = new List<Label>();
        if (lines == 0 || !LabelText.TryParse(Encoding.UTF8.GetBytes(stream), labels, out _)) return null;
        if (First(Names) is not { } service) return null;
        long? errors = First(Levels) is not { } level ? null : Errors.Contains(level.Value) ? lines : 0;
        return new ServiceVolume(service.Value, service.Name, lines, errors);

        Label? First(string[] names) => names.SelectMany(name => labels.Where(label => label.Name == name))
            .Select(label => (Label?)label).FirstOrDefault();
    }
}

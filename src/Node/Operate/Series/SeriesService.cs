using Google.Protobuf;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Series;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Series;

/// <summary>Observes this node's series on request.</summary>
/// <remarks>The caller polls until the result is ready. The observation ends when the polling stops.</remarks>
/// <param name="isStandalone">The node is not part of a fleet.</param>
internal sealed class SeriesService(
    NodeSelf self, Func<IReadOnlyList<ComponentState>> running, SeriesTaps taps, bool isStandalone, TimeProvider time)
    : INodeService
{
    private const int TargetLengthMax = 200;

    /// <summary>Extra time for a scrape to pass through the pipeline.</summary>
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, Open> _open = [];

    public ValueTask<NodeAnswer> AnswerAsync(Request request, CancellationToken cancel) =>
        ValueTask.FromResult(Answer(request.ObserveSeries));

    private NodeAnswer Answer(ObserveSeries order)
    {
        if (order.Ends)
        {
            End(order.Observation);
            return new NodeAnswer("", default);
        }

        if (order.Seconds is < 1 or > SeriesLimits.SecondsMax)
            return new NodeAnswer($"node {self.Name} cannot observe for {order.Seconds} s", default);
        if (GetOrStart(order) is not { } observation)
            return new NodeAnswer($"node {self.Name} is busy with {SeriesLimits.OpenMax} reports: try again", default);

        var components = running();
        var part = ReadProgress(components, observation.Started, TimeSpan.FromSeconds(order.Seconds));
        if (part.IsDone)
        {
            observation.WriteTo(part);
            part.Places.Add(RulePlaces.Find(components, isStandalone));
        }

        return new NodeAnswer("", part.ToByteArray());
    }

    private SeriesPart ReadProgress(IReadOnlyList<ComponentState> components, long started, TimeSpan longest)
    {
        if (!components.Any(one => one.Options is RemoteWriteOptions)) return new SeriesPart { IsDone = true };
        var scrapers = components.Select(one => one.Component).OfType<IScraping>().SelectMany(one => one.Scrapers)
            .Where(one => !one.IsGone && !one.IsElsewhere).ToList();
        var unseen = scrapers.FindAll(one => one.LastSentAt < started);
        var isPushedTo = components.Any(one => one.Name is "prometheus.receive_http" or "otelcol.exporter.prometheus");
        var needed = unseen.Select(one => one.Target.Interval + one.Target.Timeout + Slack)
            .Append(TimeSpan.FromSeconds(isPushedTo ? SeriesLimits.PushSeconds : 0)).Max();
        var remaining = (needed < longest ? needed : longest) - time.GetElapsedTime(started);
        var part = new SeriesPart
        {
            IsDone = remaining <= TimeSpan.Zero,
            Targets = scrapers.Count,
            TargetsSeen = scrapers.Count - unseen.Count,
            RemainingMs = (int)Math.Max(0, remaining.TotalMilliseconds),
        };
        if (!part.IsDone) return part;
        part.Unseen.Add(unseen.Take(SeriesLimits.NamedMax).Select(Describe));
        part.TargetsDown = scrapers.Count(one => one.Status.Health == "down");
        return part;
    }

    /// <summary>Describes a target by its labels, because its URL may contain a credential.</summary>
    private static string Describe(TargetScraper scraper)
    {
        var target = scraper.Target;
        _ = target.Labels.TryGet("job", out var job);
        _ = target.Labels.TryGet("instance", out var instance);
        return TextTable.Shorten(
            $"{instance} (job {job}, every {Amount.ShortTime(target.Interval.TotalSeconds)})", TargetLengthMax);
    }

    /// <returns>Null if too many are open.</returns>
    private SeriesObservation? GetOrStart(ObserveSeries order)
    {
        lock (_gate)
        {
            var id = order.Observation;
            if (!_open.TryGetValue(id, out var open))
            {
                if (_open.Count >= SeriesLimits.OpenMax) return null;
                open = _open[id] = new Open(
                    new SeriesObservation(order, self.Roles.Contains(NodeSelf.Writer), time),
                    time.CreateTimer(_ => End(id), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
                taps.Add(open.Observation);
            }

            open.Unasked.Change(SeriesLimits.UnaskedMax, Timeout.InfiniteTimeSpan);
            return open.Observation;
        }
    }

    private void End(ulong id)
    {
        lock (_gate)
        {
            if (!_open.Remove(id, out var open)) return;
            taps.Remove(open.Observation);
            open.Unasked.Dispose();
        }
    }

    private sealed record Open(SeriesObservation Observation, ITimer Unasked);
}

using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Finds the routes of a destination that have matched nothing for an hour. It watches the endpoints' lanes,
/// so it costs nothing for each batch. One caller at a time.</summary>
internal sealed class UnusedRoutes(TimeProvider time)
{
    public static readonly TimeSpan UnusedAfter = TimeSpan.FromHours(1);

    private const int ShownLengthMax = 100;

    // For each endpoint and selector, the last time at which it is known to have been new or in use.
    private Dictionary<(string Endpoint, string Match), TimeSpan> _usedAt = [];

    /// <summary>Call it more often than <see cref="NodeDelivery.IdleMax"/>.</summary>
    /// <param name="findBacklog">Returns whether an endpoint has a backlog; null if it has no lane.</param>
    public List<Fault> Review(DestinationSettings settings, Func<string, bool?> findBacklog)
    {
        var now = time.GetElapsedTime(0);
        var usedAt = new Dictionary<(string Endpoint, string Match), TimeSpan>();
        var faults = new List<Fault>();
        foreach (var endpoint in settings.Endpoints.Select(endpoint => endpoint.Name))
        {
            var match = settings.Routes.GetRule(endpoint).Match;
            if (match is null) continue;

            var last = _usedAt.GetValueOrDefault((endpoint, match), now);
            var hasBacklog = findBacklog(endpoint);
            // An empty lane is removed when it has had no data for IdleMax.
            var seen = hasBacklog == true ? now : now - NodeDelivery.IdleMax;
            if (hasBacklog is not null && seen > last) last = seen;
            usedAt[(endpoint, match)] = last;
            if (now - last < UnusedAfter) continue;

            faults.Add(DestinationFaults.RouteUnused.Create(DisplayUrl.ShowEndpoint(endpoint))
                .With("match", FaultText.Cut(match, ShownLengthMax)));
        }

        _usedAt = usedAt;
        return faults;
    }
}

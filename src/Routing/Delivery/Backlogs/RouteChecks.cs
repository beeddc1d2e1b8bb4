using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Tracks the destinations of a host whose whole backlog was checked against the writers' routes. Writers
/// accept no other offers for an endpoint with a route. One caller at a time.</summary>
/// <remarks>The state is stored as a position. If that is missing, the backlog is checked when the routes are
/// known.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class RouteChecks(ISourcePositions positions, LaneSet lanes, FragmentRoute fleet)
{
    private const string RecordKey = "routes 1";

    /// <summary>Follows a change of the writers' endpoints.</summary>
    /// <returns>The destinations whose routes are known, and whose backlog has to be checked now.</returns>
    public List<string> Update()
    {
        var due = new List<string>();
        foreach (var destination in lanes.ListDestinations())
        {
            var routes = lanes.GetRoutes(destination);
            var mayHaveRoutes = FragmentKinds.Of(destination) is FragmentKind.LokiPush or FragmentKind.RemoteWrite;
            if (routes.Count == 0 || !mayHaveRoutes) continue;

            var record = new SourceKey(destination, RecordKey);
            var isRecorded = positions.Find(record) is not null;
            if (!routes.All(route => route.IsRouteKnown))
            {
                fleet.SetChecked(destination, false);
                if (isRecorded) positions.Forget(record);
            }
            else if (isRecorded)
            {
                fleet.SetChecked(destination, true);
            }
            else if (!fleet.IsChecked(destination))
            {
                due.Add(destination);
            }
        }

        return due;
    }

    public void NoteChecked(string destination)
    {
        positions.Begin(new SourcePosition(new SourceKey(destination, RecordKey), 0, "")).Release();
        fleet.SetChecked(destination, true);
    }
}

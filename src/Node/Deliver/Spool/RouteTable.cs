using System.Collections.Concurrent;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>The routes and lanes of the index, in the database and in memory.</summary>
/// <remarks>Use it from one thread at a time. <see cref="Find"/> and <see cref="All"/> can be used from any
/// thread.</remarks>
internal sealed class RouteTable(SqliteDatabase database)
{
    private readonly ConcurrentDictionary<FragmentKey, Route> _routes = new();
    private readonly Dictionary<long, Route> _routesById = [];
    private readonly SqliteStatement _insertRoute = database.Prepare("INSERT INTO routes VALUES (NULL, ?1, ?2, ?3)");
    private readonly SqliteStatement _insertLane = database.Prepare("INSERT INTO lanes VALUES (NULL, ?1, ?2)");
    private readonly SqliteStatement _deleteRoute = database.Prepare("DELETE FROM routes WHERE id = ?1");
    private readonly SqliteStatement _deleteLanes = database.Prepare("DELETE FROM lanes WHERE route = ?1");

    public int Count => _routesById.Count;

    public IEnumerable<Route> All => _routes.Values;

    public Route this[long id] => _routesById[id];

    public SpoolLane? Find(LaneKey key) =>
        _routes.TryGetValue(new(key.Destination, key.Tenant, key.Partition), out var route)
        && route.Lanes.TryGetValue(key.Endpoint, out var lane) ? lane : null;

    public Route RouteOf(FragmentKey key, SpoolChange change)
    {
        if (_routes.TryGetValue(key, out var route)) return route;
        _insertRoute.Bind(1, key.Destination).Bind(2, key.Tenant).Bind(3, key.Partition).Run();
        route = new Route(database.InsertedId, key);
        _routesById[route.Id] = _routes[key] = route;
        change.NewRoutes.Add(route);
        return route;
    }

    public SpoolLane LaneOf(Route route, string endpoint, SpoolChange change)
    {
        if (route.Lanes.TryGetValue(endpoint, out var lane)) return lane;
        _insertLane.Bind(1, route.Id).Bind(2, endpoint).Run();
        lane = new SpoolLane(database.InsertedId, KeyOf(route, endpoint));
        route.Lanes[endpoint] = lane;
        change.NewLanes.Add((route, lane));
        return lane;
    }

    /// <summary>Deletes the rows of a route and its lanes. Call <see cref="Forget(Route)"/> after the commit.</summary>
    public void Delete(Route route)
    {
        _deleteLanes.Bind(1, route.Id).Run();
        _deleteRoute.Bind(1, route.Id).Run();
    }

    public void Forget(Route route)
    {
        _routes.TryRemove(route.Key, out _);
        _routesById.Remove(route.Id);
    }

    /// <summary>Removes from memory the routes and lanes that a failed transaction created.</summary>
    public void Forget(SpoolChange change)
    {
        foreach (var (route, lane) in change.NewLanes) route.Lanes.TryRemove(lane.Key.Endpoint, out _);
        foreach (var route in change.NewRoutes) Forget(route);
    }

    public void Load()
    {
        var routes = database.Prepare("SELECT id, destination, tenant, partition FROM routes");
        while (routes.Step())
        {
            var route = new Route(routes.Long(0), new(routes.Text(1), routes.Text(2), routes.Int(3)));
            _routesById[route.Id] = _routes[route.Key] = route;
        }

        var lanes = database.Prepare(
            $"""
            SELECT lanes.id, lanes.route, lanes.endpoint, count(*), sum(length),
                sum(coalesce(slices.entries, fragments.entries))
            FROM lanes JOIN owed ON owed.lane = lanes.id JOIN fragments ON fragments.id = owed.fragment
                {SliceTable.Join}
            GROUP BY lanes.id
            """);
        while (lanes.Step())
        {
            var route = _routesById[lanes.Long(1)];
            var lane = new SpoolLane(lanes.Long(0), KeyOf(route, lanes.Text(2)));
            lane.Count(lanes.Long(3), lanes.Long(4), lanes.Long(5));
            route.Lanes[lane.Key.Endpoint] = lane;
        }
    }

    private static LaneKey KeyOf(Route route, string endpoint) =>
        new(route.Key.Destination, endpoint, route.Key.Tenant, route.Key.Partition);
}

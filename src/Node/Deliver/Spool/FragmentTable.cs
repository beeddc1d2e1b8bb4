using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <param name="Owed">The number of lanes that still need the fragment.</param>
internal readonly record struct FragmentRow(
    long Id, Route Route, int Length, long Entries, long Owed, long Account, long LineBytes, long StoredAtMs);

/// <summary>The rows of fragments, and which lanes need each. Use it within a transaction of the index.</summary>
internal sealed class FragmentTable(SqliteDatabase database, RouteTable routes, LedgerTable ledger)
{
    private readonly CopyTable _copies = new(database);
    private readonly SqliteStatement _insertOwed = database.Prepare("INSERT OR IGNORE INTO owed VALUES (?1, ?2)");
    private readonly SqliteStatement _listOwed = database.Prepare("SELECT fragment FROM owed WHERE lane = ?1");
    private readonly SqliteStatement _delete = database.Prepare("DELETE FROM fragments WHERE id = ?1");
    private readonly SqliteStatement _setOwed = database.Prepare("UPDATE fragments SET owed = ?2 WHERE id = ?1");

    private readonly SqliteStatement _insert =
        database.Prepare("INSERT INTO fragments VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)");

    private readonly SqliteStatement _find = database.Prepare(
        "SELECT route, length, entries, owed, account, line_bytes, stored_at FROM fragments WHERE id = ?1");

    private readonly SqliteStatement _deleteOwed =
        database.Prepare("DELETE FROM owed WHERE lane = ?1 AND fragment = ?2");

    public void Add(Fragment fragment, SpoolChange change)
    {
        var length = SegmentFormat.LengthOf(fragment);
        var route = routes.RouteOf(fragment.Key, change);
        ledger.Enter(fragment);
        _insert.Bind(1, fragment.Id).Bind(2, route.Id).Bind(3, length)
            .Bind(4, fragment.Facts.Entries).Bind(5, fragment.Endpoints.Count)
            .Bind(6, fragment.StoredAt.ToUnixTimeMilliseconds())
            .Bind(7, fragment.Account).Bind(8, fragment.Facts.LineBytes).Run();
        change.Fragments.Add((fragment.Id, 1, length));
        var row = new FragmentRow
        {
            Id = fragment.Id, Route = route, Length = length, Entries = fragment.Facts.Entries,
        };
        foreach (var endpoint in fragment.Endpoints) _ = TryOwe(row, endpoint, change);
        foreach (var endpoint in fragment.UnlistedAt) _copies.Set(fragment.Id, route, endpoint, CopyState.Unlisted);
        if (fragment.ReplacedId == 0 || !TryFind(fragment.ReplacedId, out var replaced)) return;
        foreach (var endpoint in replaced.Route.Lanes.Keys) _ = TryRelease(replaced, endpoint, change);
        SetOwed(replaced, 0, change);
        ledger.Transfer(replaced, fragment);
    }

    public void Acknowledge(Acknowledgement done, SpoolChange change)
    {
        // Do nothing if this endpoint has already acknowledged the fragment.
        if (!TryFind(done.FragmentId, out var row) || !TryRelease(row, done.Endpoint, change)) return;
        ledger.Settle(row.Account, row.Route.Lanes[done.Endpoint].Key, done, row.Entries, row.LineBytes);
        if (done.Outcome is null) ledger.Late.AddDelivered(row.Route.Key, row.StoredAtMs);
        if (row.Owed > 1)
            _copies.Set(row.Id, row.Route, done.Endpoint, done.Outcome is null ? CopyState.Acknowledged : default);
        SetOwed(row, row.Owed - 1, change);
    }

    /// <inheritdoc cref="ISpool.MoveAsync"/>
    public void Move(SpoolLane from, IReadOnlyList<CopyTarget> targets, SpoolChange change)
    {
        var ids = new List<long>();
        for (_listOwed.Bind(1, from.Id); _listOwed.Step();) ids.Add(_listOwed.Long(0));
        foreach (var id in ids)
        {
            if (!TryFind(id, out var row) || !TryRelease(row, from.Key.Endpoint, change)) continue;
            var (added, state) = (-1, _copies.Get(id, from.Key.Endpoint));
            _copies.Set(id, row.Route, from.Key.Endpoint, CopyState.None);
            foreach (var target in targets)
            {
                var names = target.FormerNames.Prepend(target.Endpoint);
                if (names.Any(name => _copies.Get(id, name) == CopyState.Acknowledged)) continue;
                if (!target.IsSkipped && TryOwe(row, target.Endpoint, change)) added++;
                _copies.Set(id, row.Route, target.Endpoint, target.IsUnlisted ? CopyState.Unlisted : state);
            }

            AddCopies(row, added, change);
        }
    }

    /// <inheritdoc cref="ISpool.ReviseUnlistedAsync"/>
    public void ReviseUnlisted(LaneKey lane, CopyTarget rule, SpoolChange change)
    {
        var route = routes.RouteOf(new FragmentKey(lane.Destination, lane.Tenant, lane.Partition), change);
        foreach (var id in _copies.ListUnlisted(route, lane.Endpoint))
        {
            if (!TryFind(id, out var row)) continue;
            if (!rule.IsUnlisted) _copies.Set(id, route, lane.Endpoint, CopyState.None);
            if (!rule.IsSkipped)
            {
                if (TryOwe(row, lane.Endpoint, change)) AddCopies(row, 1, change);
            }
            else if (TryRelease(row, lane.Endpoint, change))
            {
                if (row.Owed > 1 || _copies.IsAcknowledgedByAny(id)) AddCopies(row, -1, change);
                // No endpoint would get the fragment, so keep it in the unrouted lane.
                else _ = TryOwe(row, LaneKey.Unrouted, change);
            }
        }
    }

    public bool TryFind(long id, out FragmentRow row)
    {
        row = default;
        if (!_find.Bind(1, id).Step()) return false;
        row = new(
            id, routes[_find.Long(0)], _find.Int(1), _find.Long(2), _find.Long(3), _find.Long(4), _find.Long(5),
            _find.Long(6));
        _find.Reset();
        return true;
    }

    /// <returns>False when the endpoint's lane did not need the fragment.</returns>
    public bool TryRelease(in FragmentRow row, string endpoint, SpoolChange change)
    {
        if (!row.Route.Lanes.TryGetValue(endpoint, out var lane)) return false;
        _deleteOwed.Bind(1, lane.Id).Bind(2, row.Id).Run();
        if (database.Changes == 0) return false;
        change.Lanes.Add((lane, -1, row.Length, row.Entries));
        return true;
    }

    /// <summary>Stores how many lanes need the fragment, and deletes it when none does.</summary>
    public void SetOwed(in FragmentRow row, long lanes, SpoolChange change)
    {
        if (lanes > 0)
        {
            _setOwed.Bind(1, row.Id).Bind(2, lanes).Run();
            return;
        }

        _delete.Bind(1, row.Id).Run();
        _copies.Delete(row.Id);
        change.Fragments.Add((row.Id, -1, row.Length));
    }

    /// <returns>False when the endpoint's lane needed the fragment already.</returns>
    private bool TryOwe(in FragmentRow row, string endpoint, SpoolChange change)
    {
        var lane = routes.LaneOf(row.Route, endpoint, change);
        _insertOwed.Bind(1, lane.Id).Bind(2, row.Id).Run();
        if (database.Changes == 0) return false;
        change.Lanes.Add((lane, 1, row.Length, row.Entries));
        return true;
    }

    /// <param name="count">The number of added copies; negative for copies that turned out to be unnecessary.</param>
    private void AddCopies(in FragmentRow row, int count, SpoolChange change)
    {
        var (destination, tenant, _) = row.Route.Key;
        ledger.Add(row.Account, destination, tenant, LedgerOutcome.Copied, count * row.Entries, count * row.LineBytes);
        SetOwed(row, row.Owed + count, change);
    }
}

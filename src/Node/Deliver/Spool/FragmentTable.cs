using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <param name="Owed">The number of lanes that still need the fragment.</param>
internal readonly record struct FragmentRow(
    long Id, Route Route, int Length, long Entries, long Owed, long Account, long LineBytes, long StoredAtMs)
{
    public EntrySlice Whole => EntrySlice.CreateWhole(Entries, LineBytes);
}

/// <summary>The rows of fragments, and which lanes need each. Use it within a transaction of the index.</summary>
internal sealed class FragmentTable(SqliteDatabase database, RouteTable routes, LedgerTable ledger)
{
    private readonly CopyTable _copies = new(database);
    private readonly SliceTable _slices = new(database);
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
        var row = new FragmentRow { Id = fragment.Id, Route = route, Length = length };
        foreach (var endpoint in fragment.Endpoints) _ = TryOwe(row, endpoint, fragment.GetSlice(endpoint), change);
        foreach (var endpoint in fragment.UnlistedAt)
        {
            _copies.Set(fragment.Id, route, endpoint, CopyState.Unlisted);
            _slices.Set(fragment.Id, endpoint, SliceKind.Owed, fragment.GetSlice(endpoint));
        }

        if (fragment.ReplacedId == 0 || !TryFind(fragment.ReplacedId, out var replaced)) return;
        var owed = default(CopyCount);
        foreach (var endpoint in replaced.Route.Lanes.Keys) owed += Release(replaced, endpoint, change);
        SetOwed(replaced, 0, change);
        ledger.Transfer(replaced, owed, fragment);
    }

    public void Acknowledge(Acknowledgement done, SpoolChange change)
    {
        if (!TryFind(done.FragmentId, out var row)) return;
        var slice = Release(row, done.Endpoint, change);
        if (slice.IsEmpty) return; // this endpoint has already acknowledged the fragment

        ledger.Settle(row.Account, row.Route.Lanes[done.Endpoint].Key, done, slice.Entries, slice.LineBytes);
        var isDelivered = done.Outcome is null;
        if (isDelivered) ledger.Late.AddDelivered(row.Route.Key, row.StoredAtMs);
        if (row.Owed > 1)
        {
            var delivered = GetDelivered(row, done.Endpoint).Union(isDelivered ? slice : EntrySlice.None);
            _copies.Set(row.Id, row.Route, done.Endpoint, delivered.IsWhole ? CopyState.Acknowledged : CopyState.None);
            if (!delivered.IsEmpty) _slices.Set(row.Id, done.Endpoint, SliceKind.Delivered, delivered);
        }

        SetOwed(row, row.Owed - 1, change);
    }

    /// <inheritdoc cref="ISpool.MoveAsync"/>
    public void Move(SpoolLane from, IReadOnlyList<CopyTarget> targets, SpoolChange change)
    {
        var ids = new List<long>();
        for (_listOwed.Bind(1, from.Id); _listOwed.Step();) ids.Add(_listOwed.Long(0));
        foreach (var id in ids)
        {
            if (!TryFind(id, out var row)) continue;
            var shares = targets.Select(target => new FragmentShare(target, row.Whole));
            Divide(row, from.Key.Endpoint, shares, restTo: from.Key.Endpoint, change);
        }
    }

    /// <inheritdoc cref="ISpool.DivideAsync"/>
    /// <returns>Whether a target has taken entries.</returns>
    public bool Divide(
        in FragmentRow row, string from, IEnumerable<FragmentShare> shares, string restTo, SpoolChange change)
    {
        var own = Release(row, from, change);
        if (own.IsEmpty) return false;

        var added = default(CopyCount) - own;
        var state = _copies.Get(row.Id, from);
        _copies.Set(row.Id, row.Route, from, CopyState.None);
        var rest = own;
        foreach (var (target, entries) in shares)
        {
            var share = own.Intersect(entries);
            var lacking = share;
            foreach (var name in target.FormerNames.Prepend(target.Endpoint))
                lacking = lacking.Except(GetDelivered(row, name));
            rest = rest.Except(target.IsSkipped ? share.Except(lacking) : share);
            if (lacking.IsEmpty) continue;

            added += Give(row, target, lacking, change);
            _copies.Set(row.Id, row.Route, target.Endpoint, target.IsUnlisted ? CopyState.Unlisted : state);
        }

        if (!rest.IsEmpty)
        {
            added += Give(row, new CopyTarget(restTo), rest, change);
            if (restTo == from) _copies.Set(row.Id, row.Route, from, state);
        }

        AddCopies(row, added, change);
        return !own.Except(rest).IsEmpty;
    }

    /// <inheritdoc cref="ISpool.ReviseUnlistedAsync"/>
    public void ReviseUnlisted(LaneKey lane, CopyTarget rule, SpoolChange change)
    {
        var route = routes.RouteOf(new FragmentKey(lane.Destination, lane.Tenant, lane.Partition), change);
        foreach (var id in _copies.ListUnlisted(route, lane.Endpoint))
        {
            if (!TryFind(id, out var row)) continue;
            if (!rule.IsUnlisted) _copies.Set(id, route, lane.Endpoint, CopyState.None);
            if (rule.IsSkipped)
            {
                Skip(row, lane.Endpoint, change);
                continue;
            }

            var slice = GetOwed(row, lane.Endpoint);
            if (TryOwe(row, lane.Endpoint, slice, change)) AddCopies(row, default(CopyCount) + slice, change);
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

    /// <summary>Removes a fragment from an endpoint's lane.</summary>
    /// <returns>The entries that the lane needed; none if it did not need the fragment.</returns>
    public EntrySlice Release(in FragmentRow row, string endpoint, SpoolChange change)
    {
        if (!row.Route.Lanes.TryGetValue(endpoint, out var lane)) return EntrySlice.None;
        _deleteOwed.Bind(1, lane.Id).Bind(2, row.Id).Run();
        if (database.Changes == 0) return EntrySlice.None;

        var slice = GetOwed(row, endpoint);
        change.Lanes.Add((lane, -1, row.Length, slice.Entries));
        return slice;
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
        _slices.Delete(row.Id);
        change.Fragments.Add((row.Id, -1, row.Length));
    }

    private EntrySlice GetOwed(in FragmentRow row, string endpoint) =>
        _slices.Find(row.Id, endpoint, SliceKind.Owed) ?? row.Whole;

    private EntrySlice GetDelivered(in FragmentRow row, string endpoint) =>
        _copies.Get(row.Id, endpoint) == CopyState.Acknowledged
            ? row.Whole : _slices.Find(row.Id, endpoint, SliceKind.Delivered) ?? EntrySlice.None;

    /// <summary>Adds entries to those that a target needs. A target that skips the tenant gets them only if its lane
    /// already has the fragment, and otherwise when its rule changes.</summary>
    private CopyCount Give(in FragmentRow row, CopyTarget target, EntrySlice entries, SpoolChange change)
    {
        var before = Release(row, target.Endpoint, change);
        if (target.IsSkipped && before.IsEmpty)
        {
            _slices.Set(row.Id, target.Endpoint, SliceKind.Owed, entries);
            return default;
        }

        var after = before.Union(entries);
        _ = TryOwe(row, target.Endpoint, after, change);
        return default(CopyCount) - before + after;
    }

    /// <summary>Releases the copy of an endpoint that now skips the tenant. Unless another endpoint certainly gets the
    /// same entries, they stay in the unrouted lane.</summary>
    private void Skip(in FragmentRow row, string endpoint, SpoolChange change)
    {
        var own = Release(row, endpoint, change);
        if (own.IsEmpty) return;

        var added = default(CopyCount) - own;
        var isCovered = !_slices.HasAny(row.Id) && (row.Owed > 1 || _copies.IsAcknowledgedByAny(row.Id));
        if (!isCovered) added += Give(row, new CopyTarget(LaneKey.Unrouted), own, change);
        AddCopies(row, added, change);
    }

    /// <returns>False when the endpoint's lane needed the fragment already.</returns>
    private bool TryOwe(in FragmentRow row, string endpoint, EntrySlice entries, SpoolChange change)
    {
        var lane = routes.LaneOf(row.Route, endpoint, change);
        _insertOwed.Bind(1, lane.Id).Bind(2, row.Id).Run();
        if (database.Changes == 0) return false;

        _slices.Set(row.Id, endpoint, SliceKind.Owed, entries);
        change.Lanes.Add((lane, 1, row.Length, entries.Entries));
        return true;
    }

    /// <param name="added">The added copies; negative for copies that turned out to be unnecessary.</param>
    private void AddCopies(in FragmentRow row, CopyCount added, SpoolChange change)
    {
        var (destination, tenant, _) = row.Route.Key;
        ledger.Add(row.Account, destination, tenant, LedgerOutcome.Copied, added.Entries, added.LineBytes);
        SetOwed(row, row.Owed + added.Lanes, change);
    }
}

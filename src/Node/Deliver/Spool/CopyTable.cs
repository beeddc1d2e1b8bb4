using Weir.Node.OperatingSystem.Sqlite;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>The state of an endpoint's copy of a fragment. The numeric values are stored in the spool, so they must not
/// change.</summary>
internal enum CopyState
{
    /// <summary>The table has no row for this fragment and endpoint.</summary>
    None = 0,

    /// <summary>The endpoint has accepted the fragment, and other endpoints still need it.</summary>
    Acknowledged = 1,

    /// <summary>See <see cref="Fragment.UnlistedAt"/>.</summary>
    Unlisted = 2,
}

/// <summary>Records which endpoints have accepted a fragment or do not list its tenant, so that a backlog can move to
/// another endpoint without gaps or duplicates. Rows are deleted with their fragment.</summary>
/// <remarks>The table is not part of the versioned schema, and is created when it is missing.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class CopyTable
{
    private readonly SqliteStatement _set;
    private readonly SqliteStatement _get;
    private readonly SqliteStatement _delete;
    private readonly SqliteStatement _deleteAll;
    private readonly SqliteStatement _findAcknowledged;
    private readonly SqliteStatement _listUnlisted;

    public CopyTable(SqliteDatabase database)
    {
        database.Execute(
            """
            CREATE TABLE IF NOT EXISTS copies (
                fragment INTEGER NOT NULL, endpoint TEXT NOT NULL, state INTEGER NOT NULL, route INTEGER NOT NULL,
                PRIMARY KEY (fragment, endpoint)) WITHOUT ROWID;
            CREATE INDEX IF NOT EXISTS unlisted_copies ON copies (route, endpoint) WHERE state = 2;
            DELETE FROM copies WHERE (fragment, route) NOT IN (SELECT id, route FROM fragments)
            """);
        _set = database.Prepare("INSERT OR REPLACE INTO copies VALUES (?1, ?2, ?3, ?4)");
        _get = database.Prepare("SELECT state FROM copies WHERE fragment = ?1 AND endpoint = ?2");
        _delete = database.Prepare("DELETE FROM copies WHERE fragment = ?1 AND endpoint = ?2");
        _deleteAll = database.Prepare("DELETE FROM copies WHERE fragment = ?1");
        _findAcknowledged = database.Prepare("SELECT state FROM copies WHERE fragment = ?1 AND state = 1");
        _listUnlisted = database.Prepare(
            "SELECT fragment FROM copies WHERE state = 2 AND route = ?1 AND endpoint = ?2");
    }

    /// <param name="reader">Any connection to the database.</param>
    public static List<UnlistedCopies> Summarize(SqliteDatabase reader)
    {
        using var rows = reader.Query(
            """
            SELECT destination, copies.endpoint, tenant, partition, count(owed.lane), count(*)
            FROM copies JOIN routes ON routes.id = copies.route
            LEFT JOIN lanes ON lanes.route = copies.route AND lanes.endpoint = copies.endpoint
            LEFT JOIN owed ON owed.lane = lanes.id AND owed.fragment = copies.fragment
            WHERE state = 2 GROUP BY copies.route, copies.endpoint
            """);
        var lanes = new List<UnlistedCopies>();
        while (rows.Step())
        {
            var lane = new LaneKey(rows.Text(0), rows.Text(1), rows.Text(2), rows.Int(3));
            lanes.Add(new UnlistedCopies(lane, rows.Long(4) > 0, rows.Long(4) < rows.Long(5)));
        }

        return lanes;
    }

    public CopyState Get(long fragment, string endpoint) => Read(_get.Bind(1, fragment).Bind(2, endpoint));

    public bool IsAcknowledgedByAny(long fragment) => Read(_findAcknowledged.Bind(1, fragment)) != CopyState.None;

    public void Set(long fragment, Route route, string endpoint, CopyState state)
    {
        if (state == CopyState.None) _delete.Bind(1, fragment).Bind(2, endpoint).Run();
        else _set.Bind(1, fragment).Bind(2, endpoint).Bind(3, (long)state).Bind(4, route.Id).Run();
    }

    public void Delete(long fragment) => _deleteAll.Bind(1, fragment).Run();

    public List<long> ListUnlisted(Route route, string endpoint)
    {
        var ids = new List<long>();
        _listUnlisted.Bind(1, route.Id).Bind(2, endpoint);
        while (_listUnlisted.Step()) ids.Add(_listUnlisted.Long(0));
        return ids;
    }

    private static CopyState Read(SqliteStatement query)
    {
        if (!query.Step()) return CopyState.None;
        var state = (CopyState)query.Int(0);
        query.Reset();
        return state;
    }
}

using System.Collections;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>The meaning of a slice. The numeric values are stored in the spool, so they must not change.</summary>
internal enum SliceKind
{
    /// <summary>The entries that the endpoint needs. Without such a row, it needs the whole fragment.</summary>
    Owed = 0,

    /// <summary>The entries that the endpoint has accepted.</summary>
    Delivered = 1,
}

/// <summary>Records the endpoints that get only some entries of a fragment. Rows are deleted with their
/// fragment.</summary>
/// <remarks>The table is created when it is missing. It stays empty unless a backlog is divided by routes, and is then
/// not queried.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class SliceTable
{
    /// <summary>The columns that <see cref="Read"/> needs.</summary>
    public const string Columns = "slices.places, slices.bitmap, slices.entries, slices.line_bytes";

    /// <summary>Adds the slice, if there is one, to the rows of a query that has <c>owed</c> and
    /// <c>lanes</c>.</summary>
    public const string Join =
        "LEFT JOIN slices ON slices.fragment = owed.fragment AND slices.endpoint = lanes.endpoint AND slices.kind = 0";

    private readonly SqliteStatement _set;
    private readonly SqliteStatement _get;
    private readonly SqliteStatement _findAny;
    private readonly SqliteStatement _delete;
    private readonly SqliteStatement _deleteAll;
    private bool _mayHaveRows;

    public SliceTable(SqliteDatabase database)
    {
        database.Execute(
            """
            CREATE TABLE IF NOT EXISTS slices (
                fragment INTEGER NOT NULL, endpoint TEXT NOT NULL, kind INTEGER NOT NULL, places INTEGER NOT NULL,
                bitmap BLOB NOT NULL, entries INTEGER NOT NULL, line_bytes INTEGER NOT NULL,
                PRIMARY KEY (fragment, endpoint, kind)) WITHOUT ROWID
            """);
        const string Key = "fragment = ?1 AND endpoint = ?2 AND kind = ?3";
        _set = database.Prepare("INSERT OR REPLACE INTO slices VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)");
        _get = database.Prepare($"SELECT {Columns} FROM slices WHERE {Key}");
        _findAny = database.Prepare("SELECT 1 FROM slices WHERE fragment = ?1");
        _delete = database.Prepare($"DELETE FROM slices WHERE {Key}");
        _deleteAll = database.Prepare("DELETE FROM slices WHERE fragment = ?1");
        _mayHaveRows = database.Number("SELECT EXISTS (SELECT 1 FROM slices)") != 0;
    }

    /// <param name="first">The index of the first of <see cref="Columns"/>.</param>
    /// <returns>Null if the row has no slice.</returns>
    public static EntrySlice? Read(SqliteStatement row, int first)
    {
        if (row.IsNull(first)) return null;

        var bits = new BitArray(row.Blob(first + 1)) { Length = row.Int(first) };
        var places = new bool[bits.Length];
        bits.CopyTo(places, 0);
        return new EntrySlice(places, row.Long(first + 2), row.Long(first + 3));
    }

    public EntrySlice? Find(long fragment, string endpoint, SliceKind kind)
    {
        if (!_mayHaveRows || !_get.Bind(1, fragment).Bind(2, endpoint).Bind(3, (long)kind).Step()) return null;

        var slice = Read(_get, 0);
        _get.Reset();
        return slice;
    }

    public bool HasAny(long fragment)
    {
        if (!_mayHaveRows || !_findAny.Bind(1, fragment).Step()) return false;

        _findAny.Reset();
        return true;
    }

    /// <summary>Stores a slice. A whole fragment has no row.</summary>
    public void Set(long fragment, string endpoint, SliceKind kind, EntrySlice slice)
    {
        if (slice.Places is null)
        {
            if (_mayHaveRows) _delete.Bind(1, fragment).Bind(2, endpoint).Bind(3, (long)kind).Run();
            return;
        }

        var bitmap = new byte[(slice.Places.Length + 7) / 8];
        new BitArray(slice.Places).CopyTo(bitmap, 0);
        _mayHaveRows = true;
        _set.Bind(1, fragment).Bind(2, endpoint).Bind(3, (long)kind).Bind(4, slice.Places.Length).Bind(5, bitmap)
            .Bind(6, slice.Entries).Bind(7, slice.LineBytes).Run();
    }

    public void Delete(long fragment)
    {
        if (_mayHaveRows) _deleteAll.Bind(1, fragment).Run();
    }
}

using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.OperatingSystem.Sqlite;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>Reads and writes the database rows of blocks. Not thread-safe; the caller opens transactions.</summary>
/// <seealso href="docs/formats/store-blocks.md"/>
internal sealed class BlockTable(SqliteDatabase database)
{
    /// <summary>A section's id is its block's id times this constant, plus the section's number.</summary>
    public const int SectionsMax = 8;

    public const string Schema =
        """
        CREATE TABLE IF NOT EXISTS blocks(
          id INTEGER PRIMARY KEY AUTOINCREMENT, tenant TEXT NOT NULL,
          first_push INTEGER NOT NULL, last_push INTEGER NOT NULL, oldest INTEGER NOT NULL, newest INTEGER NOT NULL,
          bytes INTEGER NOT NULL, unpacked INTEGER NOT NULL, is_reserved INTEGER NOT NULL,
          has_lost_lines INTEGER NOT NULL, summary_version INTEGER NOT NULL);
        CREATE TABLE IF NOT EXISTS sections(id INTEGER PRIMARY KEY, body BLOB NOT NULL);
        CREATE TABLE IF NOT EXISTS marks(name TEXT PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID;
        """;

    private readonly SqliteStatement _read = database.Prepare("SELECT body FROM sections WHERE id = ?");

    /// <summary>Returns an SQL condition that selects the block's rows in the table <c>sections</c>.</summary>
    private static string SelectSections(StoreBlock block) =>
        $"id >= {block.Id * SectionsMax} AND id < {(block.Id + 1) * SectionsMax}";

    /// <returns>All blocks in their order of arrival. Their sections are not loaded.</returns>
    public IEnumerable<StoreBlock> List() =>
        ListFrom(0).OrderBy(block => block.FirstPush).ThenBy(block => block.LastPush);

    /// <returns>The blocks from that id on, in the order of their ids.</returns>
    public IEnumerable<StoreBlock> ListFrom(long id)
    {
        using var row = database.Query($"SELECT * FROM blocks WHERE id >= {id} ORDER BY id");
        while (row.Step())
        {
            yield return new StoreBlock
            {
                Id = row.Long(0), Tenant = row.Text(1), FirstPush = row.Long(2), LastPush = row.Long(3),
                Oldest = row.Long(4), Newest = row.Long(5), Bytes = row.Long(6), Unpacked = row.Long(7),
                IsReserved = row.Long(8) != 0, HasLostLines = row.Long(9) != 0,
                HasSummary = row.Long(10) == BlockBuilder.SummaryVersion,
            };
        }
    }

    /// <summary>Writes the length and the bytes of a section to the buffer. A missing or damaged section is written as
    /// empty.</summary>
    public void CopySection(StoreBlock block, Section section, PooledBytes stored)
    {
        try
        {
            stored.WriteBytes(_read.Bind(1, block.Id * SectionsMax + (int)section).Step() ? _read.Bytes(0) : []);
            _read.Reset();
        }
        catch (DatabaseException failure) when (failure.IsDamage || failure.IsUnreadable)
        {
            stored.WriteBytes([]);
        }
    }

    public byte[] ReadSection(StoreBlock block, Section section)
    {
        using var stored = new PooledBytes();
        CopySection(block, section, stored);
        return new SectionReader(stored.Span).ReadBytes().ToArray();
    }

    public void Insert(StoreBlock block)
    {
        using var row = database.Query("INSERT INTO blocks VALUES(NULL, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)");
        row.Bind(1, block.Tenant).Bind(2, block.FirstPush).Bind(3, block.LastPush).Bind(4, block.Oldest)
            .Bind(5, block.Newest).Bind(6, block.Bytes).Bind(7, block.Unpacked).Bind(8, block.IsReserved ? 1 : 0)
            .Bind(9, block.HasLostLines ? 1 : 0).Bind(10, BlockBuilder.SummaryVersion).Run();
        block.Id = database.InsertedId;
        using var section = database.Query("INSERT INTO sections VALUES(?, ?)");
        foreach (var (number, body) in block.Sections!.Index())
            section.Bind(1, block.Id * SectionsMax + number).Bind(2, body).Run();
    }

    public void Remove(StoreBlock block)
    {
        Unlist(block);
        database.Execute($"DELETE FROM sections WHERE {SelectSections(block)}");
    }

    /// <summary>Deletes the block's row, but leaves its sections in the file.</summary>
    public void Unlist(StoreBlock block) => database.Execute($"DELETE FROM blocks WHERE id = {block.Id}");

    public void MarkReserved(StoreBlock block) =>
        database.Execute($"UPDATE blocks SET is_reserved = 1 WHERE id = {block.Id}");

    public long ReadEvictedUntil() => ReadMark("evicted_until");

    public void WriteEvictedUntil(long time) => WriteMark("evicted_until", time);

    public StoreLoss ReadLoss() =>
        new(ReadMark("lost_from"), ReadMark("lost_to"), ReadMark("replaced_at"), ReadMark("recovers_before"))
        {
            ReplacedFile = ReadMark("replaced_file"),
        };

    public void WriteLoss(StoreLoss loss)
    {
        WriteMark("lost_from", loss.From);
        WriteMark("lost_to", loss.To);
        WriteMark("replaced_at", loss.ReplacedAt);
        WriteMark("replaced_file", loss.ReplacedFile);
        WriteMark("recovers_before", loss.RecoversBefore);
    }

    private long ReadMark(string name) => database.Number($"SELECT value FROM marks WHERE name = '{name}'");

    private void WriteMark(string name, long value) =>
        database.Execute($"INSERT OR REPLACE INTO marks VALUES('{name}', {value})");
}

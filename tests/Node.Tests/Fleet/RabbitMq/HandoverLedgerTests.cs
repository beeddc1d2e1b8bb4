using Weir.Node.Deliver.Spool;
using Weir.Node.Fleet.RabbitMq;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.RabbitMq;

/// <summary>The ledger of a writer on disk.</summary>
public sealed class HandoverLedgerTests : IDisposable
{
    private const long Hour = 500_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-ledger-").FullName;
    private readonly ManualTime _time = new(DateTimeOffset.UnixEpoch.AddHours(Hour));
    private HandoverLedger _ledger;

    public HandoverLedgerTests() => _ledger = HandoverLedger.Open(_folder, new RecordingLog(), _time);

    [Fact]
    public void What_comes_again_changes_nothing_also_after_a_restart_and_in_any_order()
    {
        _ledger.Add([Note(10, after: 0), Note(20, after: 10), Note(40, after: 30)]);
        _ledger.Dispose();
        _ledger = HandoverLedger.Open(_folder, new RecordingLog(), _time);

        _ledger.Add([Note(20, after: 10), Note(30, after: 20), Note(30, after: 0), Note(10, after: 0)]);
        _ledger.Add([Note(40, after: 30), Note(50, after: 40) with { IsInDoubt = true }]);
        _ledger.Add([Note(50, after: 40)]);

        var read = _ledger.Read(default);
        var row = Assert.Single(read.Rows);
        Assert.Equal(("agent", "loki.source.file.x", "delivered", 4, 40), (
            row.Node, row.Row.Note.Source, row.Row.Note.Outcome, row.Row.Note.Lines, row.Row.Note.Bytes));
        Assert.Equal(KeyOf(50), Assert.Single(read.Doubtful).Key);
        Assert.Equal(
            [KeyOf(10), KeyOf(40)],
            _ledger.Find([KeyOf(10), KeyOf(15) with { Tenant = "b" }, KeyOf(40), KeyOf(50)]));
    }

    [Fact]
    public void A_way_without_gaps_is_one_range()
    {
        for (var i = 1; i <= 500; i++) _ledger.Add([Note(i * 100, after: (i - 1) * 100)]);

        using var database = SqliteDatabase.Open(Path.Combine(_folder, HandoverLedger.FileName));
        Assert.Equal(1, database.Number("SELECT count(*) FROM noted"));
    }

    [Fact]
    public void Hours_go_after_thirty_days_and_the_answer_says_since_when_it_counts()
    {
        _ledger.Add([Note(10, after: 0)]);

        _time.Advance(TimeSpan.FromDays(31));
        _ledger.Add([Note(20, after: 10) with { Hour = Hour + 31 * 24 }]);

        var read = _ledger.Read(default);
        Assert.Equal(1, Assert.Single(read.Rows).Row.Note.Lines);
        Assert.Equal(_time.GetUtcNow().AddHours(1 - LedgerTable.HoursMax), read.Since);
    }

    [Fact]
    public void A_damaged_one_is_set_aside()
    {
        _ledger.Dispose();
        var path = Path.Combine(_folder, HandoverLedger.FileName);
        File.WriteAllText(path, new string('x', 10_000));
        var log = new RecordingLog();

        _ledger = HandoverLedger.Open(_folder, log, _time);
        _ledger.Add([Note(10, after: 0)]);

        Assert.Single(_ledger.Read(default).Rows);
        Assert.True(File.Exists($"{path}.damaged"));
        Assert.Contains(log.Lines, line => line.Contains("was damaged and set aside", StringComparison.Ordinal));
    }

    public void Dispose()
    {
        _ledger.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static HandoverKey KeyOf(long sequence) => new("agent", 1, "loki.write.x", "t", 0, "e", sequence);

    private static HandoverNote Note(long sequence, long after) => new(
        KeyOf(sequence), after, "agent", Hour,
        [new LedgerNote("loki.source.file.x", "loki.write.x", "t", LedgerOutcome.Delivered, 1, 10)]);
}

using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Tests.Deliver.Spool;

/// <summary>The ledger on disk: what the transactions of the spool make of it.</summary>
public sealed class LedgerTests : IAsyncDisposable
{
    private const string Source = "loki.source.file.x";

    private readonly SpoolRig _rig = new();

    public LedgerTests() => _rig.Open();

    [Fact]
    public async Task Lines_wait_until_each_endpoint_has_them()
    {
        var fragment = Fragment(1, "a", "b"); // 11 lines of 2,000 bytes
        await _rig.Spool.CommitAsync(
            new SpoolTransaction { Fragments = [fragment], Notes = [Read(11, 2000)] }, default);
        var waiting = await ReadAsync();
        await _rig.AcknowledgeAsync([fragment]);
        await _rig.AcknowledgeAsync([fragment]); // noted once
        var half = await ReadAsync();
        await _rig.AcknowledgeAsync([fragment], "b");

        Assert.Equal(["copied 11 2000", "read 11 2000", "waiting 22 4000"], waiting);
        Assert.Equal(["copied 11 2000", "delivered 11 2000", "read 11 2000", "waiting 11 2000"], half);
        Assert.Equal(["copied 11 2000", "delivered 22 4000", "read 11 2000"], await ReadAsync());
    }

    [Fact]
    public async Task Lines_that_waited_for_a_destination_are_given_to_each_of_its_endpoints_for_good()
    {
        var (handed, waiting) = (Fragment(1, LaneKey.Broker), Fragment(1, LaneKey.Writers));
        var later = Fragment(1, LaneKey.Broker);
        await _rig.Spool.CommitAsync(
            new SpoolTransaction { Fragments = [handed, later, waiting], Notes = [Read(33, 6000)] }, default);
        _rig.Spool.NoteSending(SpoolRig.LaneOf(LaneKey.Broker), handed.Id);
        _rig.Spool.NoteSending(SpoolRig.LaneOf(LaneKey.Writers), waiting.Id - 1); // not begun

        await _rig.Spool.AssignAsync(SpoolRig.LaneOf(LaneKey.Broker), ["a", "b"], default);
        await _rig.Spool.AssignAsync(SpoolRig.LaneOf(LaneKey.Writers), ["a", "b"], default);
        var lanes = await _rig.Spool.ListBacklogsAsync(default);
        await _rig.ReopenAsync();
        var read = await _rig.ReadAllAsync();
        await _rig.AcknowledgeAsync(read);

        Assert.Equal(
            [("a", 3L, handed.Id), ("b", 3L, handed.Id)],
            lanes.Select(lane => (lane.Lane.Endpoint, lane.Fragments, lane.BegunTo)).Order());
        Assert.Equal([handed.Id, later.Id, waiting.Id], read.Select(fragment => fragment.Id));
        Assert.Equal(["copied 33 6000", "delivered 33 6000", "read 33 6000", "waiting 33 6000"], await ReadAsync());
        await _rig.AcknowledgeAsync(read, "b");
        Assert.Equal(0, _rig.Spool.Usage.Fragments);
    }

    [Fact]
    public async Task Confirmed_entries_of_a_dead_letter_count_as_delivered_once_and_the_rest_keeps_its_id()
    {
        var fragment = Fragment(1);
        await _rig.Spool.CommitAsync(new SpoolTransaction { Fragments = [fragment] }, default);
        var letter = SpoolRig.Letter(1) with { Facts = new(100, 5, 50, 1, 2), Account = fragment.Account };
        await _rig.Spool.CommitAsync(new SpoolTransaction { DeadLetters = [letter, letter] }, default);
        var before = await _rig.Spool.ListDeadLettersAsync(0, 10, default);
        var kept = before[0].Letter with { Facts = new(40, 2, 20, 1, 2), Body = new byte[7] };
        var part = new RevisedLetter(before[0], LetterExit.Found, [kept]);
        var whole = new RevisedLetter(before[1], LetterExit.Found, []);

        await _rig.Spool.CommitAsync(new SpoolTransaction { Revised = [part, part, whole] }, default);

        var rest = Assert.Single(await _rig.Spool.ListDeadLettersAsync(0, 10, default));
        Assert.Equal((before[0].Id, 7, 1), (rest.Id, rest.Letter.Body.Length, _rig.Spool.Usage.DeadLetters));
        Assert.Equal(["dead letter 2 20", "delivered 8 80", "waiting 11 2000"], await ReadAsync());
    }

    [Fact]
    public async Task A_dead_letter_counts_for_its_source_until_it_is_sent_again_or_discarded()
    {
        var fragment = Fragment(1);
        await _rig.Spool.CommitAsync(new SpoolTransaction { Fragments = [fragment] }, default);
        var letters = new[] { Letter(3), Letter(2) };
        await _rig.Spool.CommitAsync(new SpoolTransaction
        {
            Acknowledged = [new Acknowledgement(fragment.Id, "a") { Refused = 5, RefusedBytes = 50 }],
            DeadLetters = letters,
        }, default);
        var kept = await ReadAsync();
        var ids = (await _rig.Spool.ListDeadLettersAsync(0, 10, default)).Select(letter => letter.Id).ToArray();
        await _rig.Spool.DiscardDeadLettersAsync([ids[0]], default);
        await _rig.ResendAsync(Assert.Single(await _rig.Spool.ListDeadLettersAsync(0, 10, default)));
        var resent = await ReadAsync();
        await _rig.ReopenAsync();
        await _rig.AcknowledgeAsync(await _rig.ReadAllAsync());

        Assert.Equal(["dead letter 5 50", "delivered 6 1950"], kept);
        Assert.Equal(["delivered 6 1950", "discarded 3 30", "waiting 2 20"], resent);
        Assert.Equal(["delivered 8 1970", "discarded 3 30"], await ReadAsync());

        DeadLetter Letter(int entries) => SpoolRig.Letter(entries) with
        {
            Facts = new FragmentFacts(100, entries, entries * 10, 1, 2), Account = fragment.Account,
        };
    }

    [Fact]
    public async Task A_commit_that_fails_leaves_no_trace()
    {
        await _rig.Spool.CommitAsync(new SpoolTransaction { Notes = [Read(1, 10)] }, default);
        var unsound = new Fragment(new("loki.write.x", "t", 0), [], default, default) { Source = Source };

        await Assert.ThrowsAsync<ArgumentException>(async () => await _rig.Spool.CommitAsync(
            new SpoolTransaction { Fragments = [unsound], Notes = [Read(7, 70)] }, default));

        Assert.Equal(["read 1 10"], await ReadAsync());
    }

    [Fact]
    public async Task A_crash_keeps_what_was_committed()
    {
        var fragment = Fragment(1);
        await _rig.Spool.CommitAsync(new SpoolTransaction
        {
            Fragments = [fragment], Positions = [SpoolRig.Position("a", 1)], Notes = [Read(11, 2000)],
        }, default);
        await _rig.AcknowledgeAsync([fragment]);
        await using var copy = _rig.Snapshot();

        copy.Open();

        var rows = await copy.Spool.ReadLedgerAsync(default, default);
        Assert.Equal(["delivered 11 2000", "read 11 2000"], Texts(rows));
    }

    [Theory]
    [InlineData("fragments")]
    [InlineData("positions")]
    [InlineData("ledger")]
    public async Task A_commit_that_fails_in_the_index_leaves_nothing_and_its_retry_counts_once(string table)
    {
        var transaction = new SpoolTransaction
        {
            Fragments = [Fragment(1)], Positions = [SpoolRig.Position("/a", 42)], Notes = [Read(11, 2000)],
        };
        _rig.Execute($"CREATE TRIGGER fault BEFORE INSERT ON {table} BEGIN SELECT RAISE(ABORT, 'fault'); END");

        await Assert.ThrowsAnyAsync<IOException>(async () => await _rig.Spool.CommitAsync(transaction, default));
        _rig.Execute("DROP TRIGGER fault");
        await using var crashed = _rig.Snapshot();
        await _rig.Spool.CommitAsync(transaction, default);
        await _rig.ReopenAsync();

        Assert.Empty(crashed.Open().PositionsAtOpen);
        Assert.Empty(await crashed.ReadAllAsync());
        Assert.Equal(transaction.Positions, _rig.Spool.PositionsAtOpen);
        Assert.Equal(Fragment(1).Body.ToArray(), Assert.Single(await _rig.ReadAllAsync()).Body.ToArray());
        Assert.Equal(["read 11 2000", "waiting 11 2000"], await ReadAsync());
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    private static Fragment Fragment(int seed, params string[] endpoints)
    {
        var plain = SpoolRig.Fragment(seed, 1000, endpoints);
        return new Fragment(plain.Key, plain.Endpoints, plain.Facts, plain.Body) { Source = Source };
    }

    private static LedgerNote Read(long lines, long bytes) =>
        new(Source, "loki.write.x", "t", LedgerOutcome.Read, lines, bytes);

    private async Task<IEnumerable<string>> ReadAsync() => Texts(await _rig.Spool.ReadLedgerAsync(default, default));

    private static IEnumerable<string> Texts(LedgerRows ledger)
    {
        Assert.All(ledger.Rows, row => Assert.Equal((Source, "loki.write.x", "t"),
            (row.Note.Source, row.Note.Destination, row.Note.Tenant)));
        return ledger.Rows.Select(row => $"{row.Note.Outcome} {row.Note.Lines} {row.Note.Bytes}")
            .Order(StringComparer.Ordinal);
    }
}

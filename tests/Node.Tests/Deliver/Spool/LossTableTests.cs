using Weir.Node.Deliver.Spool;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Spool;

public sealed class LossTableTests : IAsyncLifetime
{
    private readonly SpoolRig _rig = new();

    public Task InitializeAsync() => Task.FromResult(_rig.Open());

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Theory]
    [InlineData("incomplete", "loss.incomplete")]
    [InlineData("file_removed", "loss.file_removed")]
    [InlineData("journal_removed", "loss.journal_removed")]
    [InlineData("udp_socket_full", "loss.udp_overflow")]
    [InlineData("given_up", "loss.not_collected")]
    public async Task Missed_lines_add_up_and_survive_a_crash(string reason, string code)
    {
        await MissAsync("source", reason);
        await MissAsync("source", reason);

        await using var crashed = _rig.Snapshot();

        var loss = Assert.Single(((ISpool)crashed.Open()).ListLosses());
        Assert.Equal((code, "source", "6"), (loss.Code, loss.Subject, loss["count"]));
    }

    [Fact]
    public async Task The_table_is_bounded()
    {
        for (var i = 0; i <= LossTable.RowsMax; i++) await MissAsync($"source{i}", "malformed");

        Assert.Equal(LossTable.RowsMax, _rig.Count("losses"));
    }

    [Fact]
    [Provokes("loss.dead_letters_evicted")]
    public async Task An_evicted_dead_letter_is_a_loss_and_a_discarded_one_is_not()
    {
        _rig.Options = _rig.Options with { BytesMax = SpoolOptions.BytesMin };
        ISpool spool = await _rig.ReopenAsync();
        var letter = SpoolRig.Letter(1, length: 5_000_000);

        await spool.CommitAsync(new SpoolTransaction { DeadLetters = [letter] }, default);
        await spool.DiscardDeadLettersAsync([(await spool.ListDeadLettersAsync(0, 1, default))[0].Id], default);
        Assert.Empty(spool.ListLosses());
        await spool.CommitAsync(new SpoolTransaction { DeadLetters = [letter, letter] }, default);

        Assert.Equal("loss.dead_letters_evicted", Assert.Single(spool.ListLosses()).Code);
    }

    [Theory]
    [InlineData("too old", "the active series limit")]
    [InlineData("""too old: {alert="series limit"}""", """user=a: per-user series limit exceeded for {job="b"}""")]
    public async Task Dead_letters_of_a_series_limit_evict_no_others(string other, string limit)
    {
        _rig.Options = _rig.Options with { BytesMax = SpoolOptions.BytesMin };
        ISpool spool = await _rig.ReopenAsync();
        var letters = Enumerable.Range(0, 9).Select(
            i => SpoolRig.Letter(i, length: 2_500_000) with { Detail = i == 0 ? other : limit });

        await spool.CommitAsync(new SpoolTransaction { DeadLetters = [.. letters] }, default);

        var kept = await spool.ListDeadLettersAsync(0, 10, default);
        Assert.Equal([10, 17, 18], kept.Select(stored => stored.Letter.Facts.Entries));
    }

    private ValueTask MissAsync(string source, string reason)
    {
        var (ledger, notes) = (new LedgerNotes(), new List<LedgerNote>());
        ledger.Missed(source, reason, 3);
        ledger.TakeTo(notes);
        return _rig.Spool.CommitAsync(new SpoolTransaction { Notes = notes }, default);
    }
}

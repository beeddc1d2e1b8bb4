using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Tests.Deliver.Spool;

/// <summary>Dead letters in the spool's free room. The budget is 16 MiB, so their quota is 4 MiB.</summary>
public sealed class LetterRoomTests : IAsyncLifetime
{
    private const int Megabyte = 1 << 20;

    private readonly SpoolRig _rig = new();

    private long FileBytes =>
        new DirectoryInfo(Path.Combine(_rig.Directory, "letters")).EnumerateFiles().Sum(file => file.Length);

    public Task InitializeAsync()
    {
        _rig.Options = _rig.Options with { BytesMax = 16 * Megabyte };
        _rig.Open();
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Fact]
    public async Task Letters_beyond_their_quota_stay_and_count_as_free_space()
    {
        for (var i = 0; i < 12; i++) await AddAsync(SpoolRig.Letter(i, Megabyte));

        await _rig.ReopenAsync();

        var letters = await _rig.LettersAsync();
        Assert.Equal(12, letters.Count);
        Assert.Equal(SpoolRig.Letter(11, Megabyte).Body.ToArray(), letters[11].Body.ToArray());
        Assert.Equal(4 * Megabyte, _rig.Spool.Usage.Bytes);
        Assert.Empty(((ISpool)_rig.Spool).ListLosses());
    }

    [Fact]
    public async Task Fragments_evict_copies_then_hopeless_letters_and_get_their_disk_space()
    {
        await AddAsync(SpoolRig.Letter(0, Megabyte) with { Reason = "stream_limit_reached" });
        await AddAsync(SpoolRig.Letter(1, Megabyte) with { State = LetterState.Copy });
        for (var i = 2; i < 12; i++) await AddAsync(SpoolRig.Letter(i, Megabyte));

        for (var i = 0; i < 4; i++) await _rig.CommitAsync(SpoolRig.Fragment(i, Megabyte));
        Assert.Equal((11, 0), (_rig.Spool.Usage.DeadLetters, _rig.Spool.Usage.Copies));
        Assert.Empty(((ISpool)_rig.Spool).ListLosses());
        for (var i = 0; i < 7; i++) await _rig.CommitAsync(SpoolRig.Fragment(i, Megabyte));

        Assert.Equal([10, 19, 20, 21], (await _rig.LettersAsync()).Select(letter => letter.Facts.Entries));
        Assert.Equal(4 * Megabyte, FileBytes);
        Assert.Equal("loss.dead_letters_evicted", Assert.Single(((ISpool)_rig.Spool).ListLosses()).Code);
    }

    [Fact]
    public async Task Copies_stay_within_the_quota_and_are_no_dead_letters()
    {
        for (var i = 0; i < 8; i++) await AddAsync(SpoolRig.Letter(i, Megabyte) with { State = LetterState.Copy });

        await _rig.ReopenAsync();

        Assert.Equal((3, 0, 0), (_rig.Spool.Usage.Copies, _rig.Spool.Usage.DeadLetters, _rig.Spool.Usage.Bytes));
        Assert.Empty(await _rig.LettersAsync());
        Assert.Empty(((ISpool)_rig.Spool).ListLosses());
    }

    [Fact]
    public async Task A_start_deletes_a_file_without_a_row_and_survives_a_row_without_its_file()
    {
        await AddAsync(SpoolRig.Letter(1, Megabyte));
        await _rig.Spool.DisposeAsync();
        File.Move(Path.Combine(_rig.Directory, "letters", "1"), Path.Combine(_rig.Directory, "letters", "2"));

        _rig.Open();

        Assert.Equal(0, FileBytes);
        Assert.True(Assert.Single(await _rig.LettersAsync()).Body.IsEmpty);
    }

    [Fact]
    public async Task A_resend_of_a_letter_that_was_discarded_meanwhile_stores_nothing()
    {
        await AddAsync(SpoolRig.Letter(1));
        var stored = Assert.Single(await _rig.Spool.ListDeadLettersAsync(0, 1, default));
        await _rig.Spool.DiscardDeadLettersAsync([stored.Id], default);

        await Assert.ThrowsAsync<IOException>(() => _rig.ResendAsync(stored));

        Assert.Empty(await _rig.ReadAllAsync());
    }

    private ValueTask AddAsync(DeadLetter letter) =>
        _rig.Spool.CommitAsync(new SpoolTransaction { DeadLetters = [letter] }, default);
}

using System.Diagnostics;
using Weir.Node.Tests.Collect.Sources.Journal;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>With libsystemd. A denied journal needs another user, and is in <c>OrdinaryUserTests</c>.</summary>
[Needs(Need.JournalRemote)]
[Trait("Kind", "Slow")]
public sealed class JournalMatrixTests : TailMatrixTrial
{
    protected override string Source => $$"""
        loki.source.journal "s" {
          path = "{{Journal}}"
          {{Forward}}
        }
        """;

    private string Journal => $"{Folder}/journal";

    [Fact]
    [Provokes("journal.missing")]
    public async Task An_absent_journal_is_a_problem_at_the_start_and_later()
    {
        await StartSourceAsync();
        await ExpectProblemsAsync("journal.missing");
        await ExpectRecoveryAsync();

        Directory.Move(Journal, $"{Folder}/away");
        await ExpectProblemsAsync("journal.missing");
        Directory.Move($"{Folder}/away", Journal);

        await ExpectRecoveryAsync();
    }

    [Theory]
    [InlineData(0)] // the signature
    [InlineData(15)] // the flags of incompatible features
    [Provokes("journal.file_skipped")]
    public async Task A_file_that_libsystemd_skips_without_an_error_is_a_problem(int changedByte)
    {
        await StartHealthyAsync();
        var bytes = await File.ReadAllBytesAsync($"{Journal}/a.journal");
        bytes[changedByte] = 0x40;

        await File.WriteAllBytesAsync($"{Journal}/b.journal", bytes);
        await ExpectProblemsAsync("journal.file_skipped");
        File.Delete($"{Journal}/b.journal");

        await ExpectRecoveryAsync();
    }

    [Fact]
    public async Task A_journal_that_hangs_is_a_problem_until_it_responds()
    {
        await StartHealthyAsync();
        using (var mkfifo = Process.Start("mkfifo", $"{Journal}/b.journal")) await mkfifo.WaitForExitAsync();

        await ExpectProblemsAsync("file.unresponsive"); // opening a pipe blocks until it has a writer
        using (File.OpenHandle($"{Journal}/b.journal", access: FileAccess.ReadWrite, share: FileShare.ReadWrite))
            File.Delete($"{Journal}/b.journal");

        await ExpectRecoveryAsync();
    }

    [Fact]
    public async Task A_journal_that_is_replaced_while_running_is_read_on()
    {
        await StartHealthyAsync();

        await ReplaceJournalAsync();

        await ExpectRecoveryAsync();
    }

    [Fact]
    public async Task A_journal_that_is_replaced_while_stopped_is_a_note()
    {
        await StartHealthyAsync();
        await StopAsync();

        await WriteAsync(1);
        await ReplaceJournalAsync();
        await StartSourceAsync();

        await UntilAsync("the note", () => Faults.Any(fault => fault.Code == "source.gap"));
        await ExpectHealthyAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_journal_that_is_replaced_while_blocked_is_a_loss(bool restarts)
    {
        await StartHealthyAsync();
        await StopAsync();
        await WriteAsync(100);
        await StartSourceAsync(linesPerSecond: 1);
        await UntilAsync("a blocked reader", () => Running.Running().Any(one => one.Progress?.Lag > TimeSpan.Zero));
        await WriteAsync(1);
        var end = Time.GetUtcNow() + TimeSpan.FromSeconds(30);
        await UntilAsync("a look at the journal's end", () => Time.GetUtcNow() > end);
        if (restarts) await StopAsync();

        await ReplaceJournalAsync();
        if (restarts) await StartSourceAsync();

        await ExpectProblemsAsync("loss.journal_removed");
    }

    [Fact]
    [Provokes("loss.journal_damaged")]
    public async Task Unread_entries_in_a_damaged_file_are_a_loss()
    {
        await StartHealthyAsync();
        await StopAsync();
        await WriteAsync(20);
        JournalDamage.ZeroEntries($"{Journal}/a.journal", first: 10, count: 3);

        await StartSourceAsync();

        await ExpectProblemsAsync("loss.journal_damaged");
    }

    protected override async Task AppendAsync(IReadOnlyList<(DateTimeOffset Time, string Text)> lines)
    {
        Directory.CreateDirectory(Journal);
        await File.WriteAllLinesAsync($"{Folder}/export",
            from line in lines
            let time = line.Time.ToUnixTimeMilliseconds() * 1000
            select $"__REALTIME_TIMESTAMP={time}\n__MONOTONIC_TIMESTAMP={time}\n_BOOT_ID={new string('1', 32)}\n"
                + $"MESSAGE={line.Text}\n");
        using var remote = Process.Start(new ProcessStartInfo(
            "/lib/systemd/systemd-journal-remote", ["-o", $"{Journal}/a.journal", $"{Folder}/export"])
        {
            Environment = { ["SYSTEMD_LOG_LEVEL"] = "err" },
        })!;
        await remote.WaitForExitAsync();
        Assert.Equal(0, remote.ExitCode);
    }

    /// <summary>The new file has other sequence numbers, as a volatile journal has after a reboot.</summary>
    private Task ReplaceJournalAsync()
    {
        foreach (var file in Directory.GetFiles(Journal)) File.Delete(file);
        return WriteAsync(1);
    }
}

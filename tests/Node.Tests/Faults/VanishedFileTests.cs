using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>The fault matrix of files that are gone or replaced while they have unread lines.</summary>
[Trait("Kind", "Slow")]
public sealed class VanishedFileTests : InputTrial
{
    /// <summary>Longer than the review of a source's progress, and than a deleted file stays open.</summary>
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(30);

    private string LogPath => $"{Folder}/logs/a.log";

    private string Source => $$"""
        local.file_match "m" { path_targets = [{__path__ = "{{Folder}}/logs/*.log", job = "a b"}] }
        loki.source.file "s" {
          targets = local.file_match.m.targets
          {{Forward}}
        }
        """;

    [Theory]
    [InlineData("deleted")]
    [InlineData("replaced")]
    [InlineData("renamed")]
    public async Task While_running_the_rest_is_read_from_the_open_file(string fate)
    {
        await ReadFirstLineAsync();

        await File.AppendAllTextAsync(LogPath, "unread\n");
        Apply(fate);

        await ExpectOutcomeAsync("read");
    }

    [Theory]
    [InlineData("deleted", "read")]
    [InlineData("replaced", "read")]
    [InlineData("renamed", "read")]
    [InlineData("truncated", "loss.file_removed")]
    public async Task While_blocked_only_a_truncation_loses_lines(string fate, string outcome)
    {
        await BlockAsync();

        Apply(fate);
        await ReloadAsync(Source + Pipeline());

        await ExpectOutcomeAsync(outcome);
    }

    [Theory]
    [InlineData("deleted", "source.gap")]
    [InlineData("replaced", "loss.file_removed")]
    [InlineData("renamed", "read")]
    [InlineData("truncated", "file.truncated_while_down")]
    public async Task While_stopped_the_rest_is_searched_for_or_reported(string fate, string outcome)
    {
        await ReadFirstLineAsync();
        await StopAsync();

        await File.AppendAllTextAsync(LogPath, "unread\n");
        Apply(fate);
        await StartAsync(Source + Pipeline());

        await ExpectOutcomeAsync(outcome);
    }

    [Theory]
    [InlineData("deleted", "loss.file_removed")]
    [InlineData("renamed", "read")]
    [InlineData("truncated", "loss.file_removed")]
    public async Task While_stopped_with_a_backlog_missing_lines_are_a_loss(string fate, string outcome)
    {
        await BlockAsync();
        await StopAsync();

        Apply(fate);
        await StartAsync(Source + Pipeline());

        await ExpectOutcomeAsync(outcome);
    }

    [Fact]
    [Provokes("file.deleted_unread")]
    public async Task A_deleted_file_with_a_backlog_warns_against_a_restart_and_is_a_loss_after_one()
    {
        await BlockAsync();
        File.Delete(LogPath);
        await UntilAsync("the note", () => Faults.Any(fault => fault.Code == "file.deleted_unread"));

        await StopAsync();
        await StartAsync(Source + Pipeline());

        await ExpectProblemsAsync("loss.file_removed");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_log_that_is_read_and_then_deleted_raises_no_alarm(bool restarts)
    {
        await ReadFirstLineAsync();

        File.Delete(LogPath);
        if (restarts) await StopAsync();
        else await StayHealthyAsync(Settled);
        await File.WriteAllTextAsync(LogPath, "unread\n");
        if (restarts) await StartAsync(Source + Pipeline());

        await ExpectOutcomeAsync("read");
    }

    [Fact]
    public async Task A_glob_may_be_empty_for_less_than_a_minute()
    {
        await ReadFirstLineAsync();

        File.Delete($"{Folder}/logs/other.log");
        Apply("renamed");
        await StayHealthyAsync(TimeSpan.FromSeconds(45));

        await ExpectProblemsAsync("file.no_match");
    }

    [Fact]
    [Provokes("file.still_written")]
    public async Task Writes_to_a_deleted_file_are_a_problem_until_the_application_closes_it()
    {
        await ReadFirstLineAsync();
        var application = new FileStream(LogPath, FileMode.Append, FileAccess.Write, FileShare.ReadWrite, 0);
        await using (application)
        {
            Apply("deleted");
            await StayHealthyAsync(Settled + Settled);

            EachStep = async () => await application.WriteAsync("late\n"u8.ToArray());
            await ExpectProblemsAsync("file.still_written", "loss.file_removed");
            StopSending();
        }

        await ExpectProblemsAsync("loss.file_removed");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Provokes("file.copy_assumed")]
    public async Task A_note_names_the_skip_in_a_fetched_log_without_dates(bool restarts)
    {
        await ReadFirstLineAsync();
        if (restarts) await StopAsync();

        await File.WriteAllTextAsync($"{Folder}/next", "first\nunread\n");
        File.SetLastWriteTimeUtc($"{Folder}/next", File.GetLastWriteTimeUtc(LogPath));
        File.Move($"{Folder}/next", LogPath, overwrite: true);
        if (restarts) await StartAsync(Source + Pipeline());

        await ExpectLineAsync("unread");
        await ExpectOutcomeAsync("file.copy_assumed");
        Assert.Equal(["first", "unread"], Lines);
    }

    private async Task ReadFirstLineAsync()
    {
        Directory.CreateDirectory($"{Folder}/logs");
        await File.WriteAllTextAsync($"{Folder}/logs/other.log", "");
        await File.WriteAllTextAsync(LogPath, "first\n");
        await StartAsync(Source + Pipeline());
        await ExpectLineAsync("first");
    }

    /// <summary>Leaves some lines with the pipeline, and the line "unread" in the file.</summary>
    private async Task BlockAsync()
    {
        await ReadFirstLineAsync();
        await ReloadAsync(Source + Pipeline(Stuck));
        await File.AppendAllTextAsync(LogPath, "1\n2\n3\n4\n5\n");
        await UntilAsync("a blocked reader", () => CountUnread() > 0);
        var held = CountUnread();
        await File.AppendAllTextAsync(LogPath, "unread\n");
        await UntilAsync("the backlog", () => CountUnread() > held);

        long CountUnread() => Running.Running().Sum(one => one.Progress?.UnreadBytes ?? 0);
    }

    private void Apply(string fate)
    {
        switch (fate)
        {
            case "deleted": File.Delete(LogPath); break;
            case "renamed": File.Move(LogPath, $"{LogPath}.1"); break;
            case "truncated": File.WriteAllText(LogPath, ""); break;
            default:
                File.WriteAllText($"{Folder}/next", "");
                File.Move($"{Folder}/next", LogPath, overwrite: true);
                break;
        }
    }

    /// <param name="outcome">"read", or the code of a note or a problem.</param>
    private async Task ExpectOutcomeAsync(string outcome)
    {
        if (outcome == "read")
        {
            await ExpectLineAsync("unread");
            await ExpectHealthyAsync();
            await StayHealthyAsync(Settled);
            Assert.Empty(Faults);
            Assert.Equal(["first", "unread"], Lines.Where(line => line.Length > 1));
            Assert.Single(Loki.Pushes.SelectMany(push => push.Entries).Select(entry => entry.Stream).Distinct());
        }
        else if (outcome is "source.gap" or "file.copy_assumed")
        {
            await UntilAsync("the note", () => Faults.Any(fault => fault.Code == outcome && fault.Subject == LogPath));
            await StayHealthyAsync(Settled);
        }
        else await ExpectProblemsAsync(outcome);
    }
}

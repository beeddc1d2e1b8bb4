using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>Copy-and-truncate under unusual names, and neighbours with such names.</summary>
public sealed class CopyNameTests
{
    private static readonly string Past = string.Concat(Enumerable.Range(0, 20).Select(line => $"past {line}\n"));

    [Theory]
    [InlineData("Rotated", "a.log.1 a.log.2.gz a.log.gz a.log-20261227 a-2026-12-27.log.gz a.log.20261227-053447")]
    [InlineData("Backup", "a.old a.1 a_backup.log a-Mon.log a_27Dec2026.log a-20261227.txt a-old.log a.log.saved")]
    [InlineData("Numbered", "a-2.log a.2.log a-2.log.gz")]
    [InlineData("Suffixed", "a.log.trace a.log.20261227-053447.tmp")]
    [InlineData("None", "a a.txt a.err ab.log a-debug.log a-2.log.1 a-2.old a2.old b.log.1 a.gz")]
    public void Names_are_classified(string kinship, string names) =>
        Assert.All(names.Split(' '), name => Assert.Equal(kinship, RotatedNames.Classify(name, "a.log").ToString()));

    [Theory]
    [InlineData("a.old", false)]
    [InlineData("a.1", false)]
    [InlineData("a_backup.log", true)]
    [InlineData("a-Mon.log", true)]
    [InlineData("a-before-upgrade.log", false)]
    [InlineData("kept", false)]
    public async Task The_unread_lines_of_a_copy_arrive_whatever_its_name(string copy, bool overwrites)
    {
        await using var files = new FileSourceFixture();
        if (overwrites) files.Write(copy, "last week\n");
        await files.ReadAndKillAsync(Past);

        files.Rewrite(copy, Past + "unread\n");
        files.Rewrite("a.log", "new\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("new");

        Assert.Equal(["unread", "new"], files.Receiver.Texts);
        Assert.Equal(0, files.CountLost());
    }

    [Fact]
    public async Task A_second_copy_with_the_same_kind_of_name_is_read_too()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync(Past);

        files.Rewrite("a-Mon.log", Past + "monday\n");
        files.Rewrite("a-Tue.log", "tuesday\n");
        files.Rewrite("a.log", "new\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("new");

        Assert.Equal(["monday", "tuesday", "new"], files.Receiver.Texts);
    }

    [Theory]
    [InlineData("a-old.log", true)]
    [InlineData("a-old.log", false)]
    [InlineData("a.log.1", true)]
    public async Task An_empty_log_does_not_pull_in_a_neighbour(string neighbour, bool isThereAtStart)
    {
        await using var files = new FileSourceFixture();
        files.Write("a.log", "");
        if (isThereAtStart) files.Rewrite(neighbour, "other\n");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 0);

        files.Rewrite(neighbour, "other\n");
        files.Write("a.log", "own\n");
        await files.Receiver.UntilLineAsync("own");

        Assert.Equal(["own"], files.Receiver.Texts);
    }

    [Theory]
    [InlineData("a-debug.log", false)]
    [InlineData("a.old", true)]
    [Provokes("file.copy_uncertain")]
    public async Task A_file_that_may_be_a_copy_or_another_log_is_reported_and_not_read(string name, bool wasEmpty)
    {
        await using var files = new FileSourceFixture();
        if (!wasEmpty) files.Write(name, Past);
        await files.ReadAndKillAsync(wasEmpty ? "" : Past);

        files.Write(name, "whose?\n");
        files.Rewrite("a.log", "new\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("new");

        Assert.Equal(files.PathOf(name), (await files.UntilFaultAsync("file.copy_uncertain"))["rotated"]);
        Assert.Equal(["new"], files.Receiver.Texts);
    }

    [Fact]
    public async Task A_new_log_with_the_same_banner_that_is_written_after_the_truncation_is_no_copy()
    {
        await using var files = new FileSourceFixture();
        await files.ReadAndKillAsync(Past);

        files.Rewrite("a.log", "new\n");
        files.Rewrite("a-debug.log", Past + "secret\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilLineAsync("new");

        Assert.Equal(["new"], files.Receiver.Texts);
    }
}

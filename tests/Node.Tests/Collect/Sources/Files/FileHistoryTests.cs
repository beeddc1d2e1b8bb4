using Weir.Support;
using static Weir.Node.Tests.Collect.Sources.ReloadedSources;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>What <c>tail_from_end</c> skips, across reloads and restarts.</summary>
public sealed class FileHistoryTests : IAsyncLifetime
{
    private readonly ReloadedSources _rig = new();

    private FileSourceFixture Files => _rig.Files;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Theory]
    [InlineData("t", "*.log", true)]
    [InlineData("t", "*.log", false)]
    [InlineData("t", "*.{log,txt}", true)]
    [InlineData("renamed", "*.log", false)]
    public async Task A_file_that_began_during_a_restart_is_read_from_its_start(
        string label, string glob, bool hasOwnGlob)
    {
        await SkipFirstAsync(hasOwnGlob);
        await _rig.StopAsync(kills: true);
        Files.Rewrite("b.log", "new\n");

        await _rig.LoadAsync(Source(glob, hasOwnGlob, label));

        await _rig.UntilAtEndAsync(label, "b.log");
        Assert.Equal(["new"], _rig.Receiver.Lines);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task A_glob_that_is_added_later_has_a_history_of_its_own(bool restarts, bool hasOwnGlob)
    {
        await SkipFirstAsync(hasOwnGlob);
        if (restarts) await _rig.StopAsync();
        Files.Rewrite("b.txt", "past\n");

        await _rig.LoadAsync(Source("*.{log,txt}", hasOwnGlob));
        await _rig.UntilAtEndAsync("t", "b.txt");
        Files.Write("b.txt", "present\n");

        await _rig.UntilLineAsync("present");
        Assert.Equal(["present"], _rig.Receiver.Lines);
    }

    [Fact]
    public async Task A_file_that_is_restored_with_its_old_time_is_history()
    {
        await SkipFirstAsync(hasOwnGlob: true);
        await _rig.StopAsync();
        WriteOld("b.log");

        await _rig.LoadAsync(Source("*.log", hasOwnGlob: true));

        await _rig.UntilAtEndAsync("t", "b.log");
        Assert.Empty(_rig.Receiver.Lines);
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    [InlineData(false, false, true)]
    [InlineData(true, true, false)]
    public async Task The_write_that_revives_an_ignored_file_is_read_without_its_past(
        bool restarts, bool hasOwnGlob, bool appends)
    {
        var source = Source("*.log", hasOwnGlob, more: "ignore_older_than = '24h'");
        WriteOld("a.log");
        await _rig.LoadAsync(source);
        await _rig.UntilStoredAsync("the size", row => row.Source.Component == "ignored loki.source.file.t");
        if (restarts) await _rig.StopAsync(kills: true);

        if (appends) Files.Write("a.log", "waking\n");
        else Files.Rewrite("a.log", "waking\n");
        await _rig.LoadAsync(source);

        await _rig.UntilAtEndAsync("t", "a.log");
        Assert.Equal(["waking"], _rig.Receiver.Lines);
    }

    [Fact]
    public async Task A_removed_glob_is_forgotten_once_the_run_has_settled()
    {
        await SkipFirstAsync(hasOwnGlob: true);
        _rig.Time.Skip(TimeSpan.FromMinutes(11));

        await _rig.LoadAsync(Source("*.txt", hasOwnGlob: true));

        await Signals.PollAsync("only the new glob", () => _rig.Positions.List("globs loki.source.file.t") is [var row]
            && row.Source.Key.Contains(".txt", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_discovered_glob_does_not_skip_the_file_that_began_before_it_was_reported()
    {
        const string discovery = "discovery.file 'd' { files = ['DIR/targets.json'] };";
        var source = Source("", hasOwnGlob: true).Replace("[{__path__ = 'DIR/'}]", "discovery.file.d.targets");
        Files.Write("a.log", "past\n");
        ListTarget("a*.log");
        await _rig.LoadAsync(discovery + source);
        await _rig.UntilAtEndAsync("t", "a.log");
        await _rig.StopAsync();
        Files.Rewrite("b.log", "new\n");
        ListTarget("b*.log");

        await _rig.LoadAsync(discovery + source);

        await _rig.UntilAtEndAsync("t", "b.log");
        Assert.Equal(["new"], _rig.Receiver.Lines);

        void ListTarget(string glob) => Files.Rewrite("targets.json",
            $$$"""[{"targets": ["host"], "labels": {"__path__": "{{{Files.PathOf(glob)}}}"}}]""");
    }

    private static string Source(string glob, bool hasOwnGlob, string label = "t", string more = "")
    {
        var targets = $"[{{__path__ = 'DIR/{glob}'}}]";
        var scan = $"sync_period = '50ms';{more}";
        var source = $"{Loki}loki.source.file '{label}' {{;tail_from_end = true;{ToLoki};";
        if (hasOwnGlob) return $"{source}targets = {targets};file_match {{;enabled = true;{scan};}};}}";
        return $"{source}targets = local.file_match.m.targets;}};"
            + $"local.file_match 'm' {{;path_targets = {targets};{scan};}}";
    }

    private async Task SkipFirstAsync(bool hasOwnGlob)
    {
        Files.Write("a.log", "past\n");
        await _rig.LoadAsync(Source("*.log", hasOwnGlob));
        await _rig.UntilAtEndAsync("t", "a.log");
    }

    private void WriteOld(string name)
    {
        Files.Rewrite(name, "the distant past\n");
        File.SetLastWriteTimeUtc(Files.PathOf(name), TimeProvider.System.GetUtcNow().AddDays(-3).UtcDateTime);
    }
}

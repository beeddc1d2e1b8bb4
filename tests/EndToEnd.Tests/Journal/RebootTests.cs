using Weir.Node.Collect.Sources.Journal;
using Weir.Node.Collect.Sources.Journal.Native;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Journal;

/// <summary>Real journal files of two boots, between which the clock was changed.</summary>
[Needs(Need.JournalRemote)]
public sealed class RebootTests : IDisposable
{
    private static readonly string Before = new('1', 32);
    private static readonly string Foreign = new('2', 32);
    private static readonly string Running = $"{Guid.Parse(File.ReadAllText("/proc/sys/kernel/random/boot_id")):N}";

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-reboot-").FullName;
    private readonly CollectingReceiver _receiver = new();
    private readonly MemoryPositions _positions = new();
    private RecordingHost _host = new("loki.source.journal.t");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(2, 0)]
    [InlineData(-1, -100)]
    [InlineData(-1, 0)]
    public async Task Both_boots_are_read_once_and_in_order(int hoursBefore, int hoursAfter)
    {
        await StoreAsync(1, Before, hoursBefore);
        await ReadAsync(1);
        await StoreAsync(2, Before, hoursBefore);
        await StoreAsync(3, Running, hoursAfter);

        await ReadAsync(3);
        await StoreAsync(4, Running, 0);
        await ReadAsync(4, () => StoreAsync(5, Running, 0));

        Assert.Equal(["1", "2", "3", "4", "5"], _receiver.Lines);
        Assert.Equal(0, _host.Metrics.Sum("weir_source_journal_lost_cursors_total"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_volatile_journal_is_read_although_the_cursor_lies_in_the_future(bool isOfThisHost)
    {
        await StoreAsync(1, Before, 2);
        await ReadAsync(1);
        File.Delete($"{_folder}/system@1.journal");
        await StoreAsync(2, isOfThisHost ? Running : Foreign, 0);

        await ReadAsync(2);

        Assert.Equal(["1", "2"], _receiver.Lines);
    }

    /// <summary>As after <c>journalctl --flush</c>, the new folder has the old entries with other numbers.</summary>
    [Fact]
    public async Task A_folder_that_appears_after_the_start_is_read_and_copied_entries_are_not_repeated()
    {
        await StoreAsync(1, Running, 0);
        var next = Directory.CreateDirectory($"{_folder}.next").FullName;
        await JournalExport.StoreAsync($"{_folder}/draft/export", $"{next}/system@1.journal");

        await ReadAsync(1, async () =>
        {
            Directory.Move(_folder, $"{next}/old");
            Directory.Move(next, _folder);
            Directory.Delete($"{_folder}/old", recursive: true);
            await StoreAsync(2, Running, 0);
        });

        Assert.Equal(["1", "2"], _receiver.Lines);
        Assert.Equal(0, _host.Metrics.Sum("weir_source_journal_lost_cursors_total"));
    }

    [Fact]
    public async Task A_first_start_does_not_get_stuck_behind_entries_of_the_future()
    {
        await StoreAsync(1, Before, 2);
        await StoreAsync(2, Running, 0);

        await ReadAsync(2, () => StoreAsync(3, Running, 0));

        Assert.Equal(["1", "2", "3"], _receiver.Lines);
    }

    [Fact]
    [Provokes("journal.clock_ahead")]
    public async Task Other_machines_are_still_followed_and_a_clock_that_is_ahead_is_reported()
    {
        await StoreAsync(1, Running, 0);
        await StoreAsync(2, Foreign, 2, machine: 'b');

        await ReadAsync(2, async () =>
        {
            await _host.UntilCodesAsync("journal.clock_ahead");
            await StoreAsync(3, Foreign, 2, machine: 'b');
        });

        Assert.Equal(["1", "2", "3"], _receiver.Lines);
    }

    [Fact]
    public async Task A_start_time_in_the_future_is_corrected_with_the_clock()
    {
        var time = new ManualTime(TimeProvider.System.GetUtcNow().AddDays(2));
        _host = new(_host.Id, time);
        await StoreAsync(1, Running, -100);

        await ReadAsync(0, async () =>
        {
            await _host.ReportedAsync(HealthState.Healthy, "tailing");
            time.SetClock(TimeSpan.FromDays(-2));
            await StoreAsync(2, Running, 0);
        });

        Assert.Equal(["2"], _receiver.Lines);
    }

    /// <summary>Runs a source until so many lines have come in all, and the one that is written then.</summary>
    private async Task ReadAsync(int lines, Func<Task>? writeAsync = null)
    {
        var source = new JournalSource(_host, _positions, options => SystemdJournal.Open(options, _host.Time));
        await source.ApplyAsync(
            (object)new JournalSourceOptions { Path = _folder, Matches = "APP=a", ForwardTo = [_receiver] }, default);
        using var stop = new CancellationTokenSource();
        var running = source.RunAsync(stop.Token);
        try
        {
            await _receiver.LinesAsync(lines);
            if (writeAsync is null) return;
            await writeAsync();
            await _receiver.LinesAsync(lines + 1);
        }
        finally
        {
            await stop.CancelAsync();
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>A file with a sequence of its own, with one entry that matches and one that does not.</summary>
    private async Task StoreAsync(int number, string boot, int hoursAhead, char machine = 'a')
    {
        var draft = Directory.CreateDirectory($"{_folder}/draft").FullName;
        await File.WriteAllTextAsync($"{draft}/export", Export(2 * number, "a") + Export(2 * number + 1, "b"));
        await JournalExport.StoreAsync($"{draft}/export", $"{draft}/new.journal");
        File.Move($"{draft}/new.journal", $"{_folder}/system@{number}.journal");

        string Export(int entry, string app) => JournalExport.Entry(entry, TimeSpan.FromHours(-hoursAhead),
            $"MESSAGE={number}", $"APP={app}", $"_MACHINE_ID={new string(machine, 32)}").Replace(Before, boot);
    }
}

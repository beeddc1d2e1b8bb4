using System.Diagnostics;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Collect.Sources.Journal;
using Weir.Node.Collect.Sources.Journal.Native;
using Weir.Protocol.Batches;
using Weir.Support;
using Weir.Support.Sources;

namespace Weir.Node.Tests.Collect.Sources.Journal;

/// <summary>A folder with the journals of several hosts, written by the real systemd-journal-remote. The line "a5" is
/// the entry of host a at minute 5.</summary>
[Needs(Need.JournalRemote)]
[Trait("Kind", "Slow")]
public sealed class RemoteJournalTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-remote-").FullName;
    private readonly DateTimeOffset _origin = TimeProvider.System.GetUtcNow().AddHours(-6);
    private readonly LinesReceiver _receiver = new();
    private readonly LedgerPositions _positions = new();
    private SourceHost _host = new("loki.source.journal.t");
    private JournalSource? _source;
    private Func<Task> _stopAsync = () => Task.CompletedTask;
    private string _matches = "";
    private Func<char, string> _name = host => $"remote-{host}.journal";

    private JournalSourceOptions Options => new() { Path = _folder, Matches = _matches, ForwardTo = [_receiver] };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _stopAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Entries_behind_those_of_another_host_arrive_once(bool hasMachineFolders)
    {
        if (hasMachineFolders) _name = host => $"{new string(host, 32)}/system.journal";
        await WriteAsync("a50");
        await StartAsync();
        await ExpectAsync("a50");

        await WriteAsync("b10 a60 b20");
        await ExpectAsync("a50 a60 b10 b20");
        await _stopAsync();
        await WriteAsync("b30 c1 a70");
        await StartAsync();

        await ExpectAsync("a50 a60 a70 b10 b20 b30 c1");
        Assert.Equal(0, CountGaps());
        var exported = Assert.Single(ForeignPosition.Newest(_positions.Durable));
        Assert.Equal(GetTime("a70"), JournalPlace.ReadTime(exported.Value));
    }

    [Fact]
    public async Task A_backlog_of_hours_is_read_in_the_order_of_time_and_from_max_age_on()
    {
        await WriteAsync("a-100 a0 a100 a200 b50 b150 b250");

        await StartAsync();
        await _receiver.UntilCountAsync(6);

        Assert.Equal("a0 b50 a100 b150 a200 b250".Split(' '), _receiver.Texts);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 0)]
    [InlineData(4, 0)] // between two entries with the same timestamp
    [InlineData(5, 0)]
    [InlineData(3, 2)]
    [InlineData(2, 2)]
    public async Task One_cursor_for_the_whole_folder_resumes_without_duplicates(int read, int held)
    {
        await WriteAsync("a10 b20 c30 a40 b40 a50");
        using var whole = SystemdJournal.Open(Options, TimeProvider.System);
        using var lines = new JournalLines(whole, "");
        var unread = JournalReading.ReadAll(lines).Skip(read - held).Select(line => line.Split(' ')[1]).ToList();
        whole.Back(6 - read);
        Assert.True(whole.TryCursor(out var cursor));
        _positions.Begin(new SourcePosition(new(_host.Id, _folder), read - held, $"1 {read} 0 {cursor} ")).Release();

        await StartAsync();
        await _receiver.UntilLineAsync("a50");
        await _stopAsync();
        await WriteAsync("c31 d1");
        await StartAsync();

        await ExpectAsync($"{string.Join(' ', unread)} c31 d1");
        Assert.Equal(0, CountGaps());
    }

    [Fact]
    public async Task A_host_that_appears_during_a_stop_longer_than_max_age_is_read()
    {
        await WriteAsync("a1");
        await StartAsync();
        await ExpectAsync("a1");
        await _stopAsync();

        await WriteAsync("b400");
        _host = new(_host.Id) { Time = new ManualTime(_origin.AddDays(2)) };
        await StartAsync();

        await ExpectAsync("a1 b400");
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public async Task A_removed_host_is_one_note_unless_it_was_read_to_its_end(bool isStopped, int gaps)
    {
        await WriteAsync("a1 b2");
        await StartAsync();
        await ExpectAsync("a1 b2");
        if (isStopped) await _stopAsync();

        File.Delete($"{_folder}/{_name('b')}");
        await WriteAsync("a3");
        if (isStopped) await StartAsync();
        await ExpectAsync("a1 b2 a3");
        await _stopAsync();
        await WriteAsync("a4");
        await StartAsync();

        await ExpectAsync("a1 b2 a3 a4");
        Assert.Equal(gaps, CountGaps());
    }

    [Fact]
    public async Task The_files_of_one_journald_and_their_copies_share_the_released_position()
    {
        _name = host => host == 'a' ? "system.journal" : "user-1000.journal";
        await WriteAsync("a1 b2 a3 b4");
        File.Copy($"{_folder}/system.journal", $"{_folder}/backup.journal");

        await StartAsync();
        await ExpectAsync("a1 b2 a3 b4");

        Assert.Equal(["a1", "b2", "a3", "b4"], _receiver.Texts);
        Assert.Equal(_folder, Assert.Single(_positions.List(_host.Id)).Source.Key);
    }

    [Fact]
    public async Task Rotations_of_a_late_host_neither_lose_nor_repeat_an_entry()
    {
        await WriteAsync("a300 b0");
        await StartAsync();
        await ExpectAsync("a300 b0");
        var late = string.Join(' ', Enumerable.Range(1, 200).Select(minute => $"b{minute}"));

        await WriteAsync(late, newFields: 10); // a file is rotated when it has 250 names of fields

        await ExpectAsync($"a300 b0 {late}");
        Assert.NotEmpty(Directory.GetFiles(_folder, "remote-b@*"));
        Assert.Equal(0, CountGaps());
    }

    [Theory]
    [InlineData(4)]
    [InlineData(6)] // the end of the file, as after a power cut
    [InlineData(1)] // they were read before, but libsystemd may fail to seek past them
    public async Task Entries_that_damage_hides_are_counted_once(int first)
    {
        _name = host => host == 'a' ? "system@0.journal" : "system.journal";
        await WriteAsync("a1 a2 a3");
        await StartAsync();
        await ExpectAsync("a1 a2 a3");
        await _stopAsync();
        await WriteAsync("a4 a5 a6 a7 b8");
        JournalDamage.ZeroEntries($"{_folder}/system@0.journal", first, count: 2);

        await StartAsync();
        await _receiver.UntilLineAsync("b8");
        var expected = string.Join(' ', _receiver.Texts.Distinct());
        await ExpectAsync(expected);
        await _stopAsync();
        await WriteAsync("b9");
        await StartAsync();

        await ExpectAsync($"{expected} b9");
        Assert.Equal(9 - _receiver.Lines.Count, CountLost());
        if (first > 1) Assert.Equal(2, CountLost());
    }

    [Theory]
    [InlineData("", "a1 a2 a5 a7 b3 b6")]
    [InlineData("MESSAGE=a1 MESSAGE=a7", "a1 a7")]
    public async Task Filters_other_hosts_and_files_out_of_reach_are_no_loss(string matches, string expected)
    {
        _matches = matches;
        await WriteAsync("a1 a2 b3");
        JournalDamage.SkipNumbers($"{_folder}/remote-a.journal", 100);
        await WriteAsync("a5 b6 a7");

        await StartAsync();

        await ExpectAsync(expected);
        Assert.Equal(0, CountLost() + CountGaps());
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public async Task A_missing_file_in_the_middle_is_a_loss_after_the_first_start(bool hasRun, bool isZeroed)
    {
        await WriteAsync("a0");
        if (hasRun)
        {
            await StartAsync();
            await ExpectAsync("a0");
            await _stopAsync();
        }

        await WriteAsync(string.Join(' ', Enumerable.Range(1, 80).Select(minute => $"a{minute}")), newFields: 10);
        var second = Directory.GetFiles(_folder, "remote-a@*").Order(StringComparer.Ordinal).ElementAt(1);
        if (isZeroed) await File.WriteAllBytesAsync(second, new byte[4096]);
        else File.Delete(second);

        await StartAsync();
        await _receiver.UntilLineAsync("a80");

        Assert.InRange(_receiver.Lines.Count, 2, 79);
        Assert.Equal(hasRun ? 81 - _receiver.Lines.Count : 0, CountLost());
    }

    [Fact]
    public void Any_header_is_read_without_negative_counts() => Fuzz.Run(100, random =>
    {
        var noise = new byte[random.Next(400)];
        random.NextBytes(noise);
        byte[] bytes = random.Next(2) == 0 ? noise : [.. "LPKSHHRH"u8, .. noise];
        File.WriteAllBytes($"{_folder}/noise", bytes);

        Assert.True(JournalHeader.TryRead($"{_folder}/noise") is { Entries: >= 0, First: >= 0, Last: >= 0 });
    });

    private int CountLost() => (int)_host.Events.Metrics
        .Counter("weir_source_journal_lost_entries_total", "", "component_id").With(_host.Id).Value;

    private int CountGaps() => _source!.ReadProgress().Faults.Sum(fault => fault.More + 1);

    private long GetTime(string line) =>
        _origin.AddMinutes(int.Parse(line.AsSpan(1), provider: null)).ToUnixTimeMilliseconds() * 1000;

    private async Task ExpectAsync(string text)
    {
        var lines = text.Split(' ');
        await _receiver.UntilAsync(() => !lines.Except(_receiver.Texts).Any(), text);
        await Signals.PollAsync("the positions", () => _positions.List(_host.Id).Max(
            position => (long?)JournalPlace.ReadTime(position.Context)) == lines.Max(GetTime));
        Assert.Equal(lines.OrderBy(line => line[0]), _receiver.Texts.OrderBy(line => line[0]));
    }

    private async Task StartAsync()
    {
        _source = new JournalSource(_host, _positions, options => SystemdJournal.Open(options, _host.Time));
        await _source.ApplyAsync((object)Options, default);
        var stop = new CancellationTokenSource();
        var running = _source.RunAsync(stop.Token);
        _stopAsync = async () =>
        {
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        };
    }

    private async Task WriteAsync(string lines, int newFields = 0)
    {
        foreach (var host in lines.Split(' ').GroupBy(line => line[0]))
        {
            var journal = $"{_folder}/{_name(host.Key)}";
            Directory.CreateDirectory(Path.GetDirectoryName(journal)!);
            await File.WriteAllLinesAsync($"{_folder}/export",
                from line in host
                let time = GetTime(line)
                select $"__REALTIME_TIMESTAMP={time}\n__MONOTONIC_TIMESTAMP={time}\n"
                    + $"_BOOT_ID={new string(host.Key, 32)}\nMESSAGE={line}\n"
                    + string.Concat(Enumerable.Range(0, newFields).Select(number => $"F{number}_{time}=x\n")));
            using var remote = Process.Start(
                new ProcessStartInfo("/lib/systemd/systemd-journal-remote", ["-o", journal, $"{_folder}/export"])
                {
                    Environment = { ["SYSTEMD_LOG_LEVEL"] = "err" },
                })!;
            await remote.WaitForExitAsync();
            Assert.Equal(0, remote.ExitCode);
        }
    }
}

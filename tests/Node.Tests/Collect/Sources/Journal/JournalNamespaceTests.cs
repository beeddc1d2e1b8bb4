using System.Collections.Concurrent;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Collect.Sources.Journal;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Journal;

/// <summary>Real folders, each with a fake journal.</summary>
public sealed class JournalNamespaceTests : IDisposable
{
    private const string Machine = "0123456789abcdef0123456789abcdef";

    private readonly string _root = Directory.CreateTempSubdirectory("weir-namespaces-").FullName;
    private readonly ManualTime _time = new(DateTimeOffset.UnixEpoch.AddMicroseconds(FakeFiles.Base));
    private readonly ConcurrentDictionary<string, FakeFiles> _journals = [];
    private readonly CollectingReceiver _receiver = new();
    private readonly MemoryPositions _positions = new();
    private JournalSource _source = null!;

    private IEnumerable<Fault> Faults => _source.ReadProgress().Faults;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Each_namespace_has_a_stream_and_a_position_of_its_own()
    {
        GetJournal(_root).Add(1, "MESSAGE=main");
        CreateNamespace("shop").Add(2, "MESSAGE=first");
        await using (await StartAsync("""namespaces = ["*"]""")) await _receiver.LinesAsync(2);
        CreateNamespace("shop").Add(3, "MESSAGE=second");

        await using var again = await StartAsync("""namespaces = ["*"]""");
        await _receiver.LinesAsync(3);

        Assert.Equal(
            [
                """first {job="j", journal_namespace="shop"}""", """main {job="j"}""",
                """second {job="j", journal_namespace="shop"}""",
            ],
            _receiver.Entries.Select(entry => $"{entry.Line} {entry.Stream}").Order());
        Assert.Empty(Faults);
        // Promtail and Alloy get the cursor of the main journal.
        Assert.Equal(_root, Assert.Single(ForeignPosition.Newest(_positions.List("loki.source.journal.t"))).Source.Key);
    }

    [Fact]
    public async Task A_namespace_that_appears_later_is_read_from_its_start()
    {
        await using var running = await StartAsync("""namespaces = ["*"]""");

        CreateNamespace("shop").Add(1, "MESSAGE=late");

        await UntilScannedAsync("the line", () => _receiver.Lines is ["late"]);
    }

    [Fact]
    public async Task A_namespace_that_appears_during_a_long_stop_is_read_from_its_start()
    {
        GetJournal(_root).Add(1, "MESSAGE=main");
        await using (await StartAsync("""namespaces = ["*"]""")) await _receiver.LinesAsync(1);
        CreateNamespace("shop").Add(2, "MESSAGE=a day old");
        _time.Advance(TimeSpan.FromDays(1));

        await using var again = await StartAsync("""namespaces = ["*"]""");

        Assert.Equal(["main", "a day old"], await _receiver.LinesAsync(2));
    }

    [Theory]
    [InlineData("", "main", "pay shop")]
    [InlineData("""namespaces = ["pay"]""", "main pay", "shop")]
    [InlineData("namespaces = []", "main", "")]
    [Provokes("journal.namespace_unread")]
    public async Task A_namespace_that_is_not_selected_is_noted(string argument, string lines, string noted)
    {
        GetJournal(_root).Add(1, "MESSAGE=main");
        CreateNamespace("pay").Add(1, "MESSAGE=pay");
        CreateNamespace("shop").Add(1, "MESSAGE=shop");

        await using var running = await StartAsync(argument);

        Assert.Equal(lines.Split(' '), (await _receiver.LinesAsync(lines.Split(' ').Length)).Order());
        Assert.Equal(noted, string.Join(' ', Faults.Select(fault => fault["name"])));
        Assert.All(Faults, fault => Assert.Equal("journal.namespace_unread", fault.Code));
    }

    [Theory]
    [InlineData("*", true)]
    [InlineData("shop", false)]
    public async Task A_denied_namespace_is_a_problem_only_if_it_is_named(string selected, bool isNote)
    {
        CreateNamespace("shop").Problem = JournalFaults.Denied.Create("shop");
        CreateNamespace("empty").Problem = JournalFaults.Missing.Create("empty");

        await using var running = await StartAsync($"""namespaces = ["empty", "{selected}"]""");

        await Signals.PollAsync("the fault", () => Faults.Any());
        Assert.Equal(isNote ? FaultLevel.Note : FaultLevel.Error, Assert.Single(Faults).Level);
    }

    [Fact]
    [Provokes("journal.too_many_namespaces")]
    public async Task Namespaces_over_the_limit_are_reported_until_there_is_room()
    {
        for (var i = 0; i < NamespaceReaders.ReadersMax; i++) CreateNamespace($"a{i}");
        CreateNamespace("last").Add(1, "MESSAGE=last");
        await using var running = await StartAsync("""namespaces = ["*"]""");
        await Signals.PollAsync("the fault", () => Faults.Any(fault => fault.Code == "journal.too_many_namespaces"));

        Directory.Delete($"{_root}/{Machine}.a0");

        await UntilScannedAsync("the line", () => _receiver.Lines is ["last"]);
        Assert.Empty(Faults);
    }

    [Fact]
    public void A_host_has_the_volatile_namespaces_of_any_machine_id_and_its_own_persistent_ones()
    {
        var other = new string('f', 32);
        string[] folders = [$"var/{Machine}", $"var/{Machine}.a.b", $"var/{other}.old", "var/x.y", $"run/{other}.c"];
        foreach (var folder in folders) Directory.CreateDirectory($"{_root}/{folder}");

        var found = JournalNamespace.ListOfHost($"{_root}/var", $"{_root}/run", Machine);

        Assert.Equal(["a.b", "c"], found.Select(space => space.Name));
    }

    private FakeFiles GetJournal(string folder) => _journals.GetOrAdd(folder, _ => new FakeFiles());

    private FakeFiles CreateNamespace(string name) =>
        GetJournal(Directory.CreateDirectory($"{_root}/{Machine}.{name}").FullName);

    private Task UntilScannedAsync(string what, Func<bool> holds) => Signals.PollAsync(what, () =>
    {
        _time.Advance(NamespaceReaders.ScanPeriod);
        return holds();
    });

    private Task<RunningComponent> StartAsync(string argument)
    {
        var options = ComponentText.Read<JournalSourceOptions>($$"""
            loki.source.journal "t" {
              path       = "{{_root}}"
              labels     = {job = "j"}
              forward_to = []
              {{argument}}
            }
            """);
        var host = new RecordingHost("loki.source.journal.t", _time);
        _source = new JournalSource(host, _positions, opened => GetJournal(opened.Path).Open());
        return RunningComponent.StartAsync(_source, options with { ForwardTo = [_receiver] });
    }
}

using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Journal;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Tests.Application.Wiring;
using Weir.Node.Tests.Collect.Sources.Files;
using Weir.Node.Tests.Collect.Sources.Journal;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Pipeline.Components;
using Weir.Support;
using Weir.Support.Sources;

namespace Weir.Node.Tests.Collect.Sources;

/// <summary>Runs file and journal sources from their text, across reloads and restarts. The lines of every
/// <c>loki.write</c> are kept.</summary>
/// <remarks>In the text, single quotes stand for double ones, a semicolon for the end of a line, and <c>DIR</c> for the
/// folder of <see cref="Files"/>.</remarks>
internal sealed class ReloadedSources : IAsyncDisposable
{
    public const string Loki = "loki.write 'w' { endpoint { url = 'http://loki:3100/push' } };";
    public const string ToLoki = "forward_to = [loki.write.w.receiver]";

    private readonly FileWatches _watches = new(new RecordingLog());
    private ConfiguredGraph? _graph;

    /// <summary>Only used to write files.</summary>
    public FileSourceFixture Files { get; } = new(inotify: false);

    public FakeFiles Journal { get; } = new();

    public SkippingTime Time { get; } = new();

    public LedgerPositions Positions { get; private set; } = new();

    /// <summary>The lines of all runs.</summary>
    public CollectingReceiver Receiver { get; } = new();

    public Task LoadAsync(string text) => (_graph ??= CreateGraph())
        .LoadAsync(text.Replace('\'', '"').Replace(';', '\n').Replace("DIR", Files.Folder));

    /// <param name="kills">Whether all that the components store while they stop is lost.</param>
    public async Task StopAsync(bool kills = false)
    {
        var durable = Positions.Durable;
        await _graph!.DisposeAsync();
        _graph = null;
        Positions = new LedgerPositions(kills ? durable : Positions.Durable);
    }

    public Task UntilLineAsync(string line) =>
        Receiver.UntilAsync(line, entries => entries.Any(entry => entry.Line == line));

    public Task UntilStoredAsync(string what, Func<SourcePosition, bool> holds) =>
        Signals.PollAsync(what, () => Positions.Durable.Any(holds));

    /// <summary>Waits until a source's position is at the end of a file.</summary>
    public Task UntilAtEndAsync(string label, string name)
    {
        var path = Files.PathOf(name);
        return UntilStoredAsync($"{label} at the end of {name}", position =>
            position.Source.Component.EndsWith($"loki.source.file.{label}", StringComparison.Ordinal)
            && position.Source.Key.StartsWith($"{path}@", StringComparison.Ordinal)
            && position.Offset == new FileInfo(path).Length);
    }

    public async ValueTask DisposeAsync()
    {
        if (_graph is not null) await _graph.DisposeAsync();
        _watches.Dispose();
        await Files.DisposeAsync();
    }

    private ConfiguredGraph CreateGraph()
    {
        var graph = new ConfiguredGraph(Time);
        graph.Makers["loki.source.file"] = host => new FileSource(host, Positions, _watches);
        graph.Makers["loki.source.journal"] = host => new JournalSource(host, Positions, _ => Journal.Open());
        graph.Makers["local.file_match"] = host => new LocalFileMatch(host, _watches);
        graph.Makers["loki.write"] = host => new Kept(host, Receiver);
        return graph;
    }

    private sealed class Kept(IComponentHost host, ILogsReceiver receiver) : Component<WriteOptions>(host)
    {
        protected override ValueTask ApplyAsync(WriteOptions options, CancellationToken cancel)
        {
            Host.Export(new WriteExports { Receiver = receiver });
            return ValueTask.CompletedTask;
        }
    }
}

using Weir.Node.Collect.Sources.Files;
using Weir.Node.Fleet.RemoteConfig;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Configuration.Local;
using Weir.Node.Operate.Configuration.Modules;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Sampling;
using Weir.Routing.Pipeline.Bridges;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Enriching;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Relabeling;
using Weir.Routing.Pipeline.Secrets;
using Weir.Routing.Pipeline.Stages;
using Weir.Routing.PipelineTests;

namespace Weir.Node.Application.Checking.Planning;

/// <summary>A configuration's log pipeline, built for a replay. Only the components that transform lines and targets
/// are real. No source, listener, discovery or destination is created.</summary>
internal sealed class ReplayGraph : IAsyncDisposable
{
    private const string Bridge = "otelcol.receiver.loki";

    private static readonly TimeSpan ReleaseInterval = TimeSpan.FromMilliseconds(500);

    private readonly IReadOnlyList<ComponentState> _running;
    private readonly NodeEvents _events;
    private readonly TestClock _clock;
    private readonly Graph _graph;
    private readonly List<ReplayedLine> _output = [];

    /// <param name="running">The node's components, whose discovered targets and fetched content are reused.</param>
    /// <param name="started">When sampling began.</param>
    public ReplayGraph(IReadOnlyList<ComponentState> running, DateTimeOffset started, TimeProvider time)
    {
        _running = running;
        _clock = new TestClock(UnixNanoseconds.Of(started));
        _events = new NodeEvents(new ProcessLog(TextWriter.Null, time), new MetricRegistry());
        _graph = new Graph(Make, new LabelSets(), _events, time);
    }

    /// <summary>The components of the graph. One that depends on a component that does not run in a replay has null
    /// options.</summary>
    public IReadOnlyList<ComponentState> Components => _graph.Components;

    /// <summary>The entries that the replay has sent to the destinations.</summary>
    public IReadOnlyList<ReplayedLine> Output => _output;

    /// <summary>Returns the writers' endpoints for a destination. The list is empty outside a fleet.</summary>
    public Func<string, IReadOnlyList<EndpointRoute>> FindRoutes { get; init; } = _ => [];

    public static bool IsLogSource(ComponentState component) =>
        component.Name.StartsWith("loki.source.", StringComparison.Ordinal);

    /// <returns>The errors; empty if the pipeline was built.</returns>
    public Task<IReadOnlyList<string>> LoadAsync(ReadConfiguration configuration, CancellationToken cancel) =>
        _graph.LoadAsync(exports =>
        {
            var plan = configuration.Plan(exports);
            return plan with { Components = [.. plan.Components.Select(Detach)] };
        }, cancel);

    /// <summary>Sends the lines through the pipeline at the pace of their arrival, on a simulated clock.</summary>
    /// <param name="findReaders">Gives the sources that read a line in this configuration.</param>
    public async Task<Replay> ReplayAsync(
        IReadOnlyList<PlannedLine> lines, Func<PlannedLine, IEnumerable<InputReader>> findReaders,
        CancellationToken cancel)
    {
        var inlets = new Dictionary<(SampledInput, string), FanOut>();
        var (held, partial, aligned) = (new HashSet<int>(), new HashSet<int>(), new HashSet<FanOut>());
        var (notes, drops) = (new List<LedgerNote>(), new Dictionary<(SampledInput, string), long>());
        var elapsed = TimeSpan.Zero;
        foreach (var (index, line) in lines.Index().OrderBy(one => one.Item.Line.Arrival))
        {
            cancel.ThrowIfCancellationRequested();
            await IdleAsync(line.Line.Arrival - elapsed, inlets, CountDrops, cancel);
            elapsed = line.Line.Arrival;
            foreach (var (source, labels) in findReaders(line))
            {
                if (!inlets.TryGetValue((line.Input, source.Id), out var inlet))
                    inlets[(line.Input, source.Id)] = inlet = Open(source);
                if (inlet.HoldsLines) held.Add(index);
                var batch = CreateBatch(line.Line, labels, index);
                batch.Losses = new ReplayedSource(source.Id);
                await inlet.SendAsync(batch, cancel);
                if (inlet.HoldsLines) aligned.Add(inlet);
                if (line.Input.StartsMidRecord && !aligned.Contains(inlet)) partial.Add(index);
            }
            CountDrops(line.Input);
        }

        var complete = _output.Count;
        foreach (var ((input, _), inlet) in inlets)
        {
            using (inlet) await inlet.ReleaseAsync(ending: true, cancel);
            CountDrops(input);
        }
        partial.UnionWith(_output.Skip(complete).Select(line => line.Index));
        return new Replay(_output.ToLookup(line => line.Index), held, partial, drops);

        void CountDrops(SampledInput input)
        {
            _events.Ledger.TakeTo(notes);
            foreach (var note in notes.Where(one => one.Outcome is not (LedgerOutcome.Read or LedgerOutcome.Again)))
            {
                var key = (input, $"{note.Destination} ({note.Outcome[LedgerOutcome.DroppedPrefix.Length..]})");
                drops[key] = drops.GetValueOrDefault(key) + note.Lines;
            }
            notes.Clear();
        }
    }

    public ValueTask DisposeAsync() => _graph.DisposeAsync();

    /// <summary>Advances the simulated clock in steps, as an idle source would, so that held lines time out.</summary>
    private async ValueTask IdleAsync(
        TimeSpan left, Dictionary<(SampledInput, string), FanOut> inlets, Action<SampledInput> countDrops,
        CancellationToken cancel)
    {
        for (; left > ReleaseInterval; left -= ReleaseInterval)
        {
            _clock.Advance(ReleaseInterval);
            foreach (var ((input, _), inlet) in inlets.Where(one => one.Value.HoldsLines))
            {
                await inlet.ReleaseAsync(ending: false, cancel);
                countDrops(input);
            }
        }

        _clock.Advance(left);
    }

    private static FanOut Open(ComponentState source)
    {
        var receivers = SourceArguments.Find<IReadOnlyList<ILogsReceiver>>(source.Options!, "forward_to") ?? [];
        return new FanOut(() => receivers);
    }

    /// <summary>Creates a batch of one line. Its index is stored in <see cref="Entry.Resume"/>, which stages preserve,
    /// so that each output can be traced to its input.</summary>
    private static LogBatch CreateBatch(SampledLine line, LabelSet labels, int index)
    {
        var batch = new LogBatch(line.Text.Length + line.Metadata.Length + 1, entries: 1);
        batch.Append(line.Metadata);
        batch.Add(line.Timestamp, labels, line.Text, resume: index).MetadataLength = line.Metadata.Length;
        return batch;
    }

    /// <summary>Removes the references and options of the blocks without a label, except <c>remotecfg</c>, and of
    /// <c>otelcol.receiver.loki</c>. Those blocks are settings of the node, which a replay does not use. The receiver
    /// is treated as a destination, so the <c>otelcol</c> components after it are not needed.</summary>
    private static ComponentPlan Detach(ComponentPlan plan) =>
        plan.Name == Bridge || (plan.Id == plan.Name && plan.Name != RemotecfgOptions.BlockName)
            ? plan with { References = [], Evaluate = _ => new PlanResult(plan.Name, []) } : plan;

    private IComponent Make(string name, IComponentHost host) => name switch
    {
        "loki.process" => new ProcessComponent(
            new ClockedHost(host, _clock), new StageProcess(File.ReadAllBytes, Environment.GetEnvironmentVariable))
        {
            CreateRandom = () => new Random(0),
        },
        "loki.secretfilter" => new SecretFilterComponent(host, File.ReadAllBytes, new Random(0)),
        "loki.relabel" => new LokiRelabelComponent(host),
        "loki.enrich" => new EnrichComponent(host),
        "discovery.relabel" => new DiscoveryRelabelComponent(host),
        _ => new StandIn(host, options => FindExports(name, host, options)),
    };

    /// <returns>Null if the component would have to run to have exports.</returns>
    private object? FindExports(string name, IComponentHost host, object options)
    {
        // Reuse the exports of running components that export only data, such as targets. Never reuse an exported
        // receiver, because the replayed lines would then really be delivered.
        var isReusable = name.Split('.')[0] is "discovery" or "local" or "remote" or "import" or "remotecfg";
        if (isReusable && _running.FirstOrDefault(one => OptionEquality.AreEqual(one.Options, options)) is { } same)
            return same.Exports;
        return options switch
        {
            WriteOptions write => new WriteExports
            {
                Receiver = new ReplayDestination(host, write, _output) { Writers = FindRoutes(host.Id) },
            },
            Bridge => new LokiReceiverExports { Receiver = new ReplayDestination(host, new(), _output) },
            EchoOptions => new EchoExports { Receiver = new ReplayDestination(host, new(), []) },
            LocalFileMatchOptions match => new LocalFileMatchExports
            {
                Targets = SourceInputs.MatchFiles(match.PathTargets, match.IgnoreOlderThan, _clock),
            },
            LocalFileOptions file => ContentExports.Of(TextFile.Read(file.File.Filename).Text, file.IsSecret),
            ImportFileOptions module => new ModuleExports(ModuleFiles.Read(module.File.Filename)),
            _ => null,
        };
    }

    /// <summary>Replaces a component that does not run in a replay. If it has no exports, the graph leaves out the
    /// components that depend on it.</summary>
    private sealed class StandIn(IComponentHost host, Func<object, object?> findExports) : IComponent, ILateExporter
    {
        public object? Status => null;

        public ValueTask ApplyAsync(object options, CancellationToken cancel)
        {
            if (findExports(options) is { } exports) host.Export(exports);
            return ValueTask.CompletedTask;
        }

        public Task RunAsync(CancellationToken cancel) => Task.CompletedTask;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    private sealed class ClockedHost(IComponentHost host, TimeProvider clock) : IComponentHost
    {
        public string Id => host.Id;

        public TimeProvider Time => clock;

        public NodeEvents Events => host.Events;

        public Supervisor Supervisor => host.Supervisor;

        public LabelSets Labels => host.Labels;

        public void Export(object exports) => host.Export(exports);

        public void Report(HealthState state, string message) => host.Report(state, message);
    }

    /// <summary>Names the source of a replayed batch, which has no checkpoint.</summary>
    private sealed record ReplayedSource(string Source) : ILossCounter
    {
        public void GiveUp(int lines)
        {
            // Replayed lines are copies, so none can be lost.
        }
    }
}

using Weir.Protocol.Time;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.GeoIp;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Pipeline.Process;

/// <summary>Component <c>loki.process</c>: runs its stages on the sender's loop.</summary>
/// <remarks>
/// A reload that changes a stage compiles a new pipeline, with new state; inlets notice at their next call, and move
/// held lines to it or release them. A reload that changes only <c>forward_to</c> keeps pipeline and state.
/// </remarks>
/// <param name="process">Gives stages access to the process environment, for databases and templates.</param>
public sealed class ProcessComponent(IComponentHost host, StageProcess process)
    : Component<ProcessOptions>(host), ILogsReceiver
{
    private readonly HoldingInlets _holding = new();
    private readonly Lock _reporting = new();
    private volatile List<object> _downstream = [];
    private ProcessOptions? _options;
    private CompiledPipeline? _pipeline;
    private IReadOnlyList<ILogsReceiver> _receivers = [];
    private volatile GeoIpDatabases? _databases;
    private volatile IReadOnlyList<Fault> _notes = [];
    private IReadOnlyList<Fault> _fileFaults = [], _lineFaults = [];

    /// <summary>Samples lines as they arrive, before any stage.</summary>
    public LineSampler Incoming { get; } = new();

    /// <summary>Creates the random generator for the stages. <c>weir config plan</c> replays lines through the old and
    /// the new configuration. It uses a fixed seed, so that an unchanged <c>stage.sampling</c> keeps the same lines in
    /// both.</summary>
    internal Func<Random> CreateRandom { get; init; } = () => new Random();

    private FileUpdates<MaxMindDatabase> Updates => field ??= new(Time, faults => Report(ref _fileFaults, faults));

    private RecentFaults Recent => field ??= new(Host, faults => Report(ref _lineFaults, faults));

    public ILogsInlet Open() => new ProcessInlet(
        () => Volatile.Read(ref _pipeline)!, new FanOut(() => Volatile.Read(ref _receivers)), Incoming, Time)
    {
        Host = Host,
        Holding = _holding,
    };

    int ILogsReceiver.GetLinesMax() =>
        Math.Min(Volatile.Read(ref _pipeline)!.GetLinesMax(Time), FanOut.GetLinesMax(Volatile.Read(ref _receivers)));

    /// <summary>Runs an entry through the stages, and returns its state after each. The entry is not forwarded or
    /// counted.</summary>
    /// <param name="stages">The stages to run, or null for the component's own.</param>
    /// <param name="isTrusted">Whether the stages come from the node's configuration. If false, their templates cannot
    /// read environment variables, which may hold credentials.</param>
    /// <exception cref="ComponentException">A stage's arguments cannot work.</exception>
    public IReadOnlyList<StageStep> Trace(
        TracedEntry entry, IReadOnlyList<IStageOptions>? stages, bool isTrusted = true)
    {
        var events = new NodeEvents(Events.Log, new MetricRegistry());
        var allowed = isTrusted ? process : process with { Variable = _ => null };
        var compiler = new StageCompiler(Id, Labels, events, new Random(), Time, allowed)
        {
            Databases = new GeoIpDatabases(allowed, _databases),
        };
        return StageTrace.Run(
            stages ?? Volatile.Read(ref _options)!.Stages, entry, compiler, Time, UnixNanoseconds.Of(Time.GetUtcNow()));
    }

    public override void Reloaded()
    {
        _downstream = ListDownstream(Volatile.Read(ref _receivers));
        Updates.Reload();
    }

    public override Task RunAsync(CancellationToken cancel)
    {
        Reloaded();
        return Task.WhenAny(Updates.RunAsync(cancel), Recent.RunAsync(cancel)).Unwrap();
    }

    public override async ValueTask DisposeAsync()
    {
        var isRemoved = Host.ListConfigured()?.Any(one => ReferenceEquals(one.Component, this)) == false;
        if (isRemoved) await _holding.CloseAsync(Time);
        _pipeline?.Dispose();
        await base.DisposeAsync();
    }

    protected override ValueTask ApplyAsync(ProcessOptions options, CancellationToken cancel)
    {
        if (_options is null || !OptionEquality.AreEqual(_options.Stages, options.Stages))
        {
            var compiler = new StageCompiler(Id, Labels, Events, CreateRandom(), Time, process)
            {
                Databases = new GeoIpDatabases(process, _databases),
                ReportFault = Recent.Add,
            };
            var before = _pipeline;
            var pipeline = CompiledPipeline.Compile(options.Stages, compiler);
            var isKept = !_downstream.Except(ListDownstream(options.ForwardTo), ReferenceEqualityComparer.Instance)
                .Any();
            pipeline.DownstreamVersion = (before?.DownstreamVersion ?? 0) + (isKept ? 0 : 1);
            Volatile.Write(ref _pipeline, pipeline);
            before?.Dispose();
            FollowDatabases(compiler);
        }

        Volatile.Write(ref _options, options);
        Volatile.Write(ref _receivers, options.ForwardTo);
        Host.Export(new ProcessExports { Receiver = this });
        return ValueTask.CompletedTask;
    }

    /// <summary>Replaces one of the component's lists of faults (about files, or about lines), and reports all its
    /// faults to the host.</summary>
    private void Report(ref IReadOnlyList<Fault> part, IReadOnlyList<Fault> faults)
    {
        lock (_reporting)
        {
            part = faults;
            Host.Report([.. _fileFaults, .. _lineFaults, .. _notes], "arguments applied");
        }
    }

    private void FollowDatabases(StageCompiler compiler)
    {
        compiler.Databases.ReleaseUnused();
        _databases = compiler.Databases;
        _notes = [.. compiler.Notes.Distinct()];
        Updates.Follow(compiler.Databases.Files);
    }

    /// <summary>Lists the options objects of these receivers and of the log receivers downstream of them. The graph
    /// keeps the same object while a component's arguments are unchanged, so comparing references shows whether a
    /// component has changed.</summary>
    private List<object> ListDownstream(IReadOnlyList<ILogsReceiver> receivers)
    {
        var found = new List<object>();
        var pending = new Queue<ILogsReceiver>(receivers);
        while (pending.TryDequeue(out var receiver))
        {
            var options = Host.FindOptions(receiver);
            if (options is null || found.Exists(one => ReferenceEquals(one, options))) continue;
            found.Add(options);
            foreach (var slot in RecordSchema.Of(options.GetType()).Slots)
                foreach (var next in slot.Get(options) as IEnumerable<ILogsReceiver> ?? []) pending.Enqueue(next);
        }

        return found;
    }
}

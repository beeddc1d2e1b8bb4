using Weir.Protocol.Time;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Pipeline.Process;

/// <summary>Component <c>loki.process</c>: runs its stages on the sender's loop.</summary>
/// <remarks>
/// A reload that changes a stage compiles a new pipeline, with new state; inlets notice at their next batch and first
/// send on what the old one holds. A reload that changes only <c>forward_to</c> keeps pipeline and state.
/// </remarks>
/// <param name="process">For the databases and templates of stages.</param>
public sealed class ProcessComponent(IComponentHost host, StageProcess process)
    : Component<ProcessOptions>(host), ILogsReceiver
{
    private ProcessOptions? _options;
    private CompiledPipeline? _pipeline;
    private IReadOnlyList<ILogsReceiver> _receivers = [];

    /// <summary>Lines as they come in.</summary>
    public LineSampler Incoming { get; } = new();

    /// <summary>A plan seeds it, so that an unchanged <c>stage.sampling</c> keeps the same lines twice.</summary>
    internal Func<Random> CreateRandom { get; init; } = () => new Random();

    public ILogsInlet Open() => new ProcessInlet(
        () => Volatile.Read(ref _pipeline)!, new FanOut(() => Volatile.Read(ref _receivers)), Incoming, Time)
    {
        Host = Host,
    };

    /// <summary>What an entry is after each stage. It goes nowhere, and nothing is counted.</summary>
    /// <param name="stages">Null: its own.</param>
    /// <param name="isTrusted">Whether the stages come from the configuration. Templates of others cannot read the
    /// environment, which may hold credentials.</param>
    /// <exception cref="ComponentException">A stage's arguments cannot work.</exception>
    public IReadOnlyList<StageStep> Trace(
        TracedEntry entry, IReadOnlyList<IStageOptions>? stages, bool isTrusted = true)
    {
        var events = new NodeEvents(Events.Log, new MetricRegistry());
        var allowed = isTrusted ? process : process with { Variable = _ => null };
        var compiler = new StageCompiler(Id, Labels, events, new Random(), Time, allowed);
        return StageTrace.Run(
            stages ?? Volatile.Read(ref _options)!.Stages, entry, compiler, Time, UnixNanoseconds.Of(Time.GetUtcNow()));
    }

    public override ValueTask DisposeAsync()
    {
        _pipeline?.Dispose();
        return base.DisposeAsync();
    }

    protected override ValueTask ApplyAsync(ProcessOptions options, CancellationToken cancel)
    {
        if (_options is null || !OptionEquality.AreEqual(_options.Stages, options.Stages))
        {
            var compiler = new StageCompiler(Id, Labels, Events, CreateRandom(), Time, process);
            var before = _pipeline;
            Volatile.Write(ref _pipeline, CompiledPipeline.Compile(options.Stages, compiler));
            before?.Dispose();
        }

        Volatile.Write(ref _options, options);
        Volatile.Write(ref _receivers, options.ForwardTo);
        Host.Export(new ProcessExports { Receiver = this });
        return ValueTask.CompletedTask;
    }
}

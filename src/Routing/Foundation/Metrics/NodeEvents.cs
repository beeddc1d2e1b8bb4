using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Sampling;

namespace Weir.Routing.Foundation.Metrics;

/// <summary>Weir's own log and metrics. Each district has a class of events on top of it: one method an event, with its
/// log line and its counter.</summary>
public sealed class NodeEvents(IProcessLog log, MetricRegistry metrics)
{
    /// <summary>Containers and files come and go, so only the actors that faulted last keep their series.</summary>
    internal const int FaultedActorsMax = 10_000;

    private readonly List<string> _faultedActors = [];

    private readonly MetricFamily _actorFaults =
        metrics.Counter("weir_actor_faults_total", "Actor failures, each followed by a restart.", "actor");

    private readonly TaskCompletionSource _firstDelivery = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Fault? _spoolFault;

    public IProcessLog Log { get; } = log;

    public MetricRegistry Metrics { get; } = metrics;

    /// <summary>Runs the loops of the node's actors. Null: they run in their callers' scheduling context, by which a
    /// simulation orders all steps.</summary>
    public ISupervision? Supervision { get; init; }

    /// <summary>Why the spool takes nothing and sources wait, and what to do about it; null while commits
    /// succeed.</summary>
    public string? SpoolTrouble => _spoolFault?.Message;

    internal Fault? SpoolFault
    {
        get => _spoolFault;
        set => _spoolFault = value;
    }

    /// <summary>What becomes of lines before they are stored.</summary>
    public LedgerNotes Ledger { get; } = new();

    /// <summary>Completes when an endpoint has accepted something for the first time.</summary>
    public Task FirstDelivery => _firstDelivery.Task;

    /// <summary>Sources that wait for an endpoint.</summary>
    public HeldSources HeldSources { get; } = new();

    internal LateClocks LateClocks { get; } = new();

    internal DeliveryNotes DeliveryNotes { get; } = new();

    internal EndpointWarnings EndpointWarnings { get; } = new();

    /// <summary>While there are any, <c>series_guard</c> keeps places for them.</summary>
    internal UnscrapedTargets UnscrapedTargets { get; } = new();

    /// <summary>Samples the lines of sources for <c>weir config plan</c>.</summary>
    internal SourceSampler Sampler { get; } = new();

    /// <summary>The node is being drained, or its spool will not outlast the process. Sources then release their held
    /// lines when they stop, instead of leaving them in the spool.</summary>
    internal bool IsLeaving { get; set; }

    /// <summary>The budget from which sources reserve memory before they read.</summary>
    internal SourceMemory Memory { get; set; } = new();

    /// <summary>All lanes of this node, its own and those of its shards: the series of a tenant go with its last
    /// one.</summary>
    internal TenantLanes Lanes { get; } = new(gone => metrics.RemoveSeries("component_id", "tenant", gone));

    internal void Delivered() => _firstDelivery.TrySetResult();

    /// <param name="cause">Type and message of the exception.</param>
    public void ActorFaulted(string actor, int faults, string cause)
    {
        lock (_faultedActors)
        {
            if (!_faultedActors.Remove(actor) && _faultedActors.Count == FaultedActorsMax)
            {
                _actorFaults.Remove(_faultedActors[0]);
                _faultedActors.RemoveAt(0);
            }

            _faultedActors.Add(actor);
            _actorFaults.With(actor).Increment();
        }

        Log.Write(LogSeverity.Error, actor, "faulted; restarting from the last committed position",
            new("faults_in_a_row", faults), new("error", cause));
    }

    /// <param name="children">Actors below it that run still; "": none.</param>
    public void ActorHangs(string actor, TimeSpan deadline, string children) =>
        Log.Write(LogSeverity.Error, actor, "did not stop in time; shutdown continues without it",
            new("waited_seconds", deadline.TotalSeconds), new("still_running", children));
}

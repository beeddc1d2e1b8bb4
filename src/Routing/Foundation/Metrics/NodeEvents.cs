using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Sampling;

namespace Weir.Routing.Foundation.Metrics;

/// <summary>Weir's own log and metrics. Each area of the code has a class of events on top of this one, with one method
/// per event that writes its log line and updates its counter.</summary>
public sealed class NodeEvents(IProcessLog log, MetricRegistry metrics)
{
    /// <summary>The most actors that keep a series in <c>weir_actor_faults_total</c>. Containers and files come and go,
    /// so the actor whose last fault is oldest loses its series.</summary>
    internal const int FaultedActorsMax = 10_000;

    private readonly List<string> _faultedActors = [];

    private readonly MetricFamily _actorFaults =
        metrics.Counter("weir_actor_faults_total", "Actor failures, each followed by a restart.", "actor");

    private readonly TaskCompletionSource _firstDelivery = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Fault? _spoolFault;

    public IProcessLog Log { get; } = log;

    public MetricRegistry Metrics { get; } = metrics;

    /// <summary>Runs the loops of the node's actors. If null, each loop runs without Akka.NET, in the scheduling
    /// context of its caller, so that a simulation can control the order of all steps.</summary>
    public ISupervision? Supervision { get; init; }

    /// <summary>The reason why the spool accepts no data and sources are blocked, with its remedy; null while commits
    /// succeed.</summary>
    public string? SpoolTrouble => _spoolFault?.Message;

    internal Fault? SpoolFault
    {
        get => _spoolFault;
        set => _spoolFault = value;
    }

    /// <summary>Records what happens to lines before they are stored in the spool.</summary>
    public LedgerNotes Ledger { get; } = new();

    /// <summary>Completes when an endpoint has accepted something for the first time.</summary>
    public Task FirstDelivery => _firstDelivery.Task;

    /// <summary>Sources that wait for an endpoint.</summary>
    public HeldSources HeldSources { get; } = new();

    internal LateClocks LateClocks { get; } = new();

    internal DeliveryNotes DeliveryNotes { get; } = new();

    internal EndpointWarnings EndpointWarnings { get; } = new();

    /// <summary>The targets that have not been scraped yet. While there are any, <c>series_guard</c> reserves room for
    /// their series.</summary>
    internal UnscrapedTargets UnscrapedTargets { get; } = new();

    /// <summary>Samples the lines of sources for <c>weir config plan</c>.</summary>
    internal SourceSampler Sampler { get; } = new();

    /// <summary>The node is being drained, or its spool will not outlast the process. Sources then release their held
    /// lines when they stop, instead of leaving them in the spool.</summary>
    internal bool IsLeaving { get; set; }

    /// <summary>The budget from which sources reserve memory before they read.</summary>
    internal SourceMemory Memory { get; set; } = new();

    /// <summary>Counts all lanes of this node, including those of its shards. A tenant's metric series are removed with
    /// its last lane.</summary>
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

    /// <param name="children">The names of child actors that are still running; "" if there are none.</param>
    public void ActorHangs(string actor, TimeSpan deadline, string children) =>
        Log.Write(LogSeverity.Error, actor, "did not stop in time; shutdown continues without it",
            new("waited_seconds", deadline.TotalSeconds), new("still_running", children));
}

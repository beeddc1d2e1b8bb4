using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>The destinations of an OpenTelemetry exporter. There is one for each signal, because requests of different
/// signals cannot be merged.</summary>
internal sealed class SignalDestinations : IAsyncDisposable
{
    private readonly NodeDelivery _delivery;
    private readonly SignalHost[] _hosts;
    private readonly SignalDestination[] _destinations;

    /// <param name="open">Creates the client of an endpoint. This class disposes of it.</param>
    /// <param name="reported">Called when <see cref="Faults"/> may have changed.</param>
    public SignalDestinations(
        IComponentHost host, NodeDelivery delivery, Func<OtlpEndpointOptions, IPushClient> open, Action reported,
        IClusterWriters? writers = null, Func<string, bool>? isUndefined = null)
    {
        _delivery = delivery;
        _hosts = [.. Enum.GetValues<OtlpSignal>().Select(signal => new SignalHost(host, signal, reported))];
        _destinations = [.. _hosts.Select(one => new SignalDestination(one, delivery, open, writers, isUndefined))];
    }

    /// <summary>The lanes of all signals.</summary>
    public List<LaneStatus> Lanes => [.. _destinations.SelectMany(one => (List<LaneStatus>)one.Status!)];

    /// <summary>The faults of all signals.</summary>
    public IReadOnlyList<Fault> Faults => [.. _hosts.SelectMany(one => one.Faults).Distinct()];

    public SignalDestination this[OtlpSignal signal] => _destinations[(int)signal];

    public IInlet<TelemetryBatch> Open() => new Inlet(this);

    public void Reloaded()
    {
        foreach (var destination in _destinations) destination.Reloaded();
    }

    public Task RunAsync(CancellationToken cancel) => Supervision.RunAllAsync(
        _destinations.Select(Func<CancellationToken, Task> (destination) => destination.RunAsync), cancel);

    public async ValueTask DisposeAsync()
    {
        foreach (var destination in _destinations) await destination.DisposeAsync();
    }

    /// <summary>Passes each batch of a source to the destination for its signal.</summary>
    private sealed class Inlet(SignalDestinations owner) : ITelemetryInlet
    {
        private readonly IInlet<TelemetryBatch>?[] _signals = new IInlet<TelemetryBatch>?[owner._hosts.Length];

        public ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            ref var inlet = ref _signals[(int)batch.Signal];
            inlet ??= owner._delivery.TelemetryReceiverOf(owner._hosts[(int)batch.Signal].Id).Open();
            return inlet.SendAsync(batch, cancel);
        }

        public void Dispose()
        {
            foreach (var inlet in _signals) inlet?.Dispose();
        }
    }
}

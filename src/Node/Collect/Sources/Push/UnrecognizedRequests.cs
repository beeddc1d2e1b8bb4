using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Reports requests that succeed although none of their content was understood.</summary>
/// <remarks>The protocols require receivers to skip unknown fields, so a request in the wrong format looks like an
/// empty one, and its sender sees no error.</remarks>
/// <param name="format">The format that the receiver expects.</param>
internal sealed class UnrecognizedRequests(IComponentHost host, ListenerProgress progress, string format)
{
    private readonly Metric _requests = host.Events.Metrics.Counter("weir_receiver_unrecognized_requests_total",
        "Requests that had unknown fields and no data that the receiver understood.", "component_id").With(host.Id);

    /// <param name="items">Lines, samples or spans found in the request, including those that a rule drops.</param>
    /// <param name="hasUnknownFields">Whether a part of the request was skipped.</param>
    public void Observe(long items, bool hasUnknownFields)
    {
        if (items > 0 || !hasUnknownFields) return;
        _requests.Increment();
        progress.Reject(ListenerFaults.Malformed.Create().With("format", format));
        host.Events.Log.Write(LogSeverity.Warn, host.Id,
            "a request had only unknown fields, so nothing was stored: check the sender's format and URL path",
            new LogField("expected", format));
    }
}

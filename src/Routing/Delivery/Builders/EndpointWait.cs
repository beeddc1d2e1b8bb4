using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Delivery.Builders;

/// <summary>Blocks sources while a destination has no endpoint.</summary>
/// <param name="isOver">Returns true once the destination has an endpoint or is stopped.</param>
internal sealed class EndpointWait(string destination, HeldSources sources, Func<bool> isOver)
{
    private readonly ChangeSignal _changed = new();

    public void Note(bool hasEndpoint)
    {
        sources.NoteDestination(destination, hasEndpoint);
        _changed.Set();
    }

    /// <param name="source">The component that waits; "" when it is not known.</param>
    /// <returns>False if the source must not wait, because it has another destination that works.</returns>
    public async ValueTask<bool> PassAsync(string source, CancellationToken cancel)
    {
        if (sources.HasOtherWay(source) && !isOver()) return false;
        sources.Changed += _changed.Set;
        sources.Add(source, destination);
        try
        {
            for (var seen = _changed.Version; !isOver(); seen = _changed.Version)
            {
                if (sources.HasOtherWay(source)) return false;
                await _changed.WaitAsync(seen, cancel);
            }

            return true;
        }
        finally
        {
            sources.Remove(source);
            sources.Changed -= _changed.Set;
        }
    }
}

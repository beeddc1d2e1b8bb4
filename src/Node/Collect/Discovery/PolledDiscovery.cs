using Weir.Node.OperatingSystem.Polling;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Discovery;

/// <summary>The base class of discovery components that poll for targets. It exports an empty list first, so that
/// dependent components can be evaluated at once, and an external failure cannot prevent the configuration from
/// loading.</summary>
public abstract class PolledDiscovery<TOptions>(IComponentHost host) : PolledComponent<TOptions>(host), IDiscovery
    where TOptions : class
{
    private DiscoveredTargets? _exported;

    /// <inheritdoc/>
    public override object? Status => Volatile.Read(ref _exported)?.Targets;

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(TOptions options, CancellationToken cancel)
    {
        if (_exported is null) Publish(DiscoveredTargets.None);
        Follow(options);
        return ValueTask.CompletedTask;
    }

    protected void Publish(DiscoveredTargets targets)
    {
        Volatile.Write(ref _exported, targets);
        Host.Export(targets);
    }
}

using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Process;

/// <summary>After each load of a configuration, releases the stored <see cref="HeldLines"/> of sources that are no
/// longer configured. They pass the remaining stages of the component that held them.</summary>
internal sealed class OrphanedLines(
    Graph graph, ISourcePositions positions, LabelSets labels, NodeEvents events, TimeProvider time)
{
    /// <summary>The time limit for one attempt to release the lines. A reload waits until the attempt has ended, so
    /// backpressure must not block the attempt indefinitely.</summary>
    private static readonly TimeSpan AttemptMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(30);

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            var wait = Timeout.InfiniteTimeSpan;
            try
            {
                await graph.RunBetweenLoadsAsync(() => ReleaseAllAsync(cancel), cancel);
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                wait = RetryDelay;
            }

            await graph.Loaded.WaitAsync(wait, time, cancel);
        }
    }

    private async Task ReleaseAllAsync(CancellationToken cancel)
    {
        var components = graph.ListConfigured();
        var orphans = positions.ListComponents().Except(components.Select(component => component.Id))
            .SelectMany(positions.List).Where(position => position.Held is not null).ToList();
        if (orphans.Count == 0) return;
        using var late = new CancellationTokenSource(AttemptMax, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        foreach (var orphan in orphans) await ReleaseAsync(orphan.Source, components, either.Token);
    }

    private async Task ReleaseAsync(
        SourceKey source, IReadOnlyList<ConfiguredComponent> components, CancellationToken cancel)
    {
        using var held = new HeldLines(source, positions, () => components, labels, events);
        held.Resume(await positions.ResumeAsync(source, cancel));
        try
        {
            await held.ReleaseAsync(ending: true, cancel);
            held.EndStep();
        }
        finally
        {
            held.AbandonStep();
        }
    }
}

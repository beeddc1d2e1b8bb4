using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Api;

/// <summary>The run loops that components share for working with the Kubernetes API.</summary>
internal static class KubernetesLoop
{
    /// <summary>How long to collect changes before acting. They come in bursts, for example when a deployment replaces
    /// its pods.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(15);

    /// <summary>Opens the API client and runs <paramref name="work"/> with it. If the options are unusable, it reports
    /// a fault, and returns after a delay.</summary>
    public static async Task RunAsync(
        IComponentHost host, Func<KubernetesApi> open, Func<KubernetesApi, Task> work, CancellationToken cancel)
    {
        try
        {
            using var api = open();
            await work(api);
        }
        catch (ComponentException unusable)
        {
            host.Report([KubernetesFaults.ClientUnusable.Create().With("error", unusable.Message)]);
            await Task.Delay(RetryDelay, host.Time, cancel);
        }
    }

    /// <summary>Lists the faults of the watches, one for each code, because watches of the same server usually fail
    /// together.</summary>
    public static IReadOnlyList<Fault> ListFaults(this IEnumerable<IObjectWatch> watches) =>
        [.. watches.Select(watch => watch.Fault).OfType<Fault>().DistinctBy(fault => fault.Kind)];

    /// <summary>Runs watches, and acts after each burst of changes. When one of the tasks ends, all do.</summary>
    /// <param name="changed">The signal that the watches set after each change.</param>
    public static async Task FollowAsync(
        Signal changed, Action act, TimeProvider time, CancellationToken cancel,
        params Func<CancellationToken, Task>[] watches)
    {
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task[] running = [.. watches.Select(watch => watch(all.Token)), ActAsync()];
        await Task.WhenAny(running);
        await all.CancelAsync();
        await Task.WhenAll(running);

        async Task ActAsync()
        {
            while (true)
            {
                await changed.WaitAsync(all.Token);
                await Task.Delay(Pause, time, all.Token);
                act();
            }
        }
    }
}

using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Logs;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>Runs <c>loki.source.kubernetes</c> against a fake cluster.</summary>
public abstract class PodLogTrial : IAsyncLifetime
{
    private protected static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private protected CollectingReceiver Receiver { get; } = new();
    private protected MemoryPositions Positions { get; } = new();
    private protected SteppedClock Clock { get; } = new();
    private protected RecordingHost Host { get; }
    private readonly List<(CancellationTokenSource Stop, Task Running)> _runs = [];
    private protected ManualTime Deadlines { get; } = new();
    private protected FakeCluster Cluster { get; private set; } = null!;

    protected PodLogTrial() => Host = new("loki.source.kubernetes.t", Clock);

    public async Task InitializeAsync() => Cluster = await FakeCluster.StartAsync();

    public async Task DisposeAsync()
    {
        await StopAsync();
        await Cluster.DisposeAsync();
    }

    private protected static async Task UntilEndedAsync(PodLogSource source)
    {
        using var late = new CancellationTokenSource(Signals.Patience);
        while (source.Status is not IReadOnlyList<TailStatus> { Count: 1 } tails || tails[0].State != "ended")
            await Task.Delay(20, late.Token);
    }

    private protected static Dictionary<string, string> Target(string container) => new()
    {
        ["__meta_kubernetes_namespace"] = "shop", ["__meta_kubernetes_pod_name"] = "p",
        ["__meta_kubernetes_pod_container_name"] = container, ["__meta_kubernetes_pod_uid"] = "uid-p", ["app"] = "pay",
    };

    /// <summary>Two lines have the same time each.</summary>
    private protected void Write(int from, int lines)
    {
        for (var number = from; number < from + lines; number++)
            Cluster.Write("web", Start.AddMilliseconds(number / 2 * 300), $"line {number}");
    }

    private protected async Task<PodLogSource> StartAsync(Dictionary<string, string> target)
    {
        var source = new PodLogSource(Host, Positions, client => new KubernetesApi(
            KubernetesServer.Of(client, _ => null), Deadlines, ReadTick.For(TimeProvider.System)), () => null);
        await ApplyAsync(source, target);
        var stop = new CancellationTokenSource();
        _runs.Add((stop, source.RunAsync(stop.Token)));
        return source;
    }

    private protected async Task ApplyAsync(PodLogSource source, Dictionary<string, string> target)
    {
        var options = new PodLogOptions { Targets = [target], ForwardTo = [Receiver], Client = Cluster.Client };
        await source.ApplyAsync((object)options, default);
    }

    private protected async Task StopAsync()
    {
        foreach (var (stop, running) in _runs)
        {
            await stop.CancelAsync();
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.Dispose();
        }

        _runs.Clear();
    }

    /// <summary>Real timers, with a wall clock that can be set and elapsed time that can be skipped.</summary>
    private protected sealed class SteppedClock : TimeProvider
    {
        private long _skipped;

        public TimeSpan Offset { get; set; }

        public void Skip(TimeSpan time) => Interlocked.Add(ref _skipped, (long)time.TotalSeconds * TimestampFrequency);

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Offset;

        public override long GetTimestamp() => base.GetTimestamp() + Volatile.Read(ref _skipped);
    }
}

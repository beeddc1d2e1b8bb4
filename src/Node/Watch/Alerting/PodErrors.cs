using Google.Protobuf;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting;

/// <summary>Adds the last error line to the readings about crashed pods. The Kubernetes watcher has no pod logs, so the
/// evaluator asks the agent on the pod's node, once for each crash. Not thread-safe.</summary>
/// <param name="ask">Sends a request to the node with that id, and returns its answer or null.</param>
/// <param name="answered">Called when the search for a reading's error has finished.</param>
internal sealed class PodErrors(
    Func<string, Request, CancellationToken, Task<ContainerTrace?>> ask, Action answered, TimeProvider time)
{
    /// <summary>A new finding waits at most this long for its error.</summary>
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(5);

    private Dictionary<string, Search> _searches = [];

    /// <summary>Adds the errors to the nodes' readings. A reading is marked as unknown until its first search has
    /// ended.</summary>
    public void AddTo(List<CheckedNode> nodes)
    {
        var before = _searches;
        _searches = [];
        foreach (var watcher in nodes.Where(node => node.Report.Clusters.Count > 0))
        {
            var readings = watcher.Report.Clusters.SelectMany(cluster => cluster.Readings);
            foreach (var reading in readings.Where(reading => reading.LastAt > 0 && reading.Workload is not null))
            {
                // The key includes the start of the failure, so that a new failure waits for its own error line.
                var key = $"{watcher.Id}/{reading.Check}/{reading.Project}/{reading.Subject}/{reading.FirstAt}";
                var search = before.GetValueOrDefault(key);
                if (search is null || (search.CrashedAt != reading.LastAt && search.Trace.IsCompleted))
                {
                    var reader = nodes.Find(node => node.Name == reading.Workload.Node) ?? watcher;
                    search = new Search(reading.LastAt, SearchAsync(reader, reading), IsFirst: search is null);
                    _ = search.Trace.ContinueWith(_ => answered(), TaskScheduler.Default);
                }

                _searches[key] = search;
                if (search.Trace.IsCompletedSuccessfully) reading.Trace = search.Trace.Result;
                else reading.IsUnknown = search.IsFirst && !search.Trace.IsCompleted;
            }
        }
    }

    private async Task<ContainerTrace?> SearchAsync(CheckedNode reader, HostReading reading)
    {
        using var late = new CancellationTokenSource(TimeMax, time);
        try
        {
            return await ask(reader.Id, new Request { FindLastError = reading.ToByteString() }, late.Token);
        }
        catch (Exception failure) when (failure is OperationCanceledException or InvalidProtocolBufferException)
        {
            return null; // report the finding without an error line
        }
    }

    private sealed record Search(long CrashedAt, Task<ContainerTrace?> Trace, bool IsFirst);
}

using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;

namespace Weir.Routing.Cluster.Paths;

/// <summary>Runs this node's own tests for a check, in the background, because requests must be answered at once.
/// Thread-safe.</summary>
internal sealed class PathTests(
    Func<CancellationToken, Task<List<PathResult>>> test, TimeProvider time, CancellationToken stop) : INodeService
{
    /// <summary>The number of checks whose results are kept, because several writers can run a check at the same
    /// time.</summary>
    private const int ChecksMax = 8;

    private static readonly TimeSpan GapMin = TimeSpan.FromSeconds(2);

    private readonly OrderedDictionary<ulong, Task<List<PathResult>>> _byCheck = [];
    private Task<List<PathResult>>? _latest;
    private long? _endedAt;

    /// <summary>Joins the run in progress, or starts one.</summary>
    public Task<List<PathResult>> RunAsync()
    {
        lock (_byCheck) return _latest is { IsCompleted: false } ? _latest : _latest = StartAsync();
    }

    public async ValueTask<NodeAnswer> AnswerAsync(Request request, CancellationToken cancel)
    {
        Task<List<PathResult>>? run;
        lock (_byCheck)
        {
            if (!_byCheck.TryGetValue(request.CheckPaths, out run)) _byCheck[request.CheckPaths] = run = RunAsync();
            if (_byCheck.Count > ChecksMax) _byCheck.RemoveAt(0);
        }

        var report = new PathReport { IsDone = run.IsCompleted && !run.IsCanceled };
        if (report.IsDone) report.Paths.Add(await run);
        return new NodeAnswer("", report.ToByteArray());
    }

    private async Task<List<PathResult>> StartAsync()
    {
        await Task.Yield();
        if (_endedAt is { } at && time.GetElapsedTime(at) < GapMin) await Task.Delay(GapMin, time, stop);
        var results = await test(stop);
        _endedAt = time.GetTimestamp();
        return results;
    }
}

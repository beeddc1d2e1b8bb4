using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Paths;

/// <summary>Asks all nodes to test their paths, one check at a time, and keeps the latest report. The request names no
/// address: each node tests those that it is configured with. Thread-safe.</summary>
internal sealed class FleetCheck(
    Func<List<TestedNode>> listNodes, Func<string, Request, CancellationToken, ValueTask<NodeAnswer>> ask,
    TimeProvider time, Random random)
{
    /// <summary>Limits the check to 150 hosts per second. Each host costs every writer a TLS handshake.</summary>
    private const int NodesPerTick = 15;

    /// <summary>The maximum number of nodes tested at once. Without it, handshakes pile up at a slow proxy or writer
    /// until working paths time out.</summary>
    private const int NodesAtOnceMax = 150;

    private const int HostPathsMax = 128;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HostWithin = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan WriterWithin = TimeSpan.FromSeconds(55);

    public static readonly TimeSpan GapMin = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Signal _requested = new();
    private volatile CheckReport _report = new(null, IsRunning: false, 0, 0);

    public CheckReport Report => _report;

    /// <summary>Makes a test handshake with this writer's own address. The check waits for one after each group of
    /// nodes. It queues behind the handshakes of the hosts, so the check slows down on a busy writer, where working
    /// paths would otherwise time out.</summary>
    public Func<CancellationToken, Task<PathResult>> ProbeSelfAsync { get; init; } =
        _ => Task.FromResult(new PathResult());

    /// <summary>Joins the check in progress, or starts a new one, at least <see cref="GapMin"/> after the
    /// last.</summary>
    public CheckReport Start()
    {
        lock (_gate)
        {
            if (_report.IsRunning) return _report;
            _report = new CheckReport(time.GetUtcNow(), IsRunning: true, 0, 0);
            _requested.Set();
            return _report;
        }
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            await _requested.WaitAsync(cancel);
            var report = _report with { IsRunning = false, Summary = ["The check was interrupted."] };
            try
            {
                report = new FailureTolerance(await TestAllAsync(cancel)).CreateReport(report.StartedAt);
            }
            finally
            {
                lock (_gate) _report = report;
            }

            await Task.Delay(GapMin, time, cancel);
        }
    }

    private async Task<List<TestedNode>> TestAllAsync(CancellationToken cancel)
    {
        var nodes = listNodes();
        var check = (ulong)random.NextInt64();
        lock (_gate) _report = _report with { Nodes = nodes.Count };

        // Test whether this writer can pace the check by probing itself. Behind NAT, it may not reach its own address.
        var own = nodes.Count > NodesPerTick ? await ProbeSelfAsync(cancel) : null;
        List<Task<TestedNode>> tests = [];
        foreach (var chunk in nodes.Chunk(NodesPerTick))
        {
            while (tests.Count(test => !test.IsCompleted) + chunk.Length > NodesAtOnceMax)
                await Task.Delay(Tick, time, cancel);
            tests.AddRange(chunk.Select(TestAsync));
            var tick = Task.Delay(Tick, time, cancel);
            if (own?.State == PathState.Working) await ProbeSelfAsync(cancel);
            await tick;
        }

        List<TestedNode> tested = [];
        foreach (var test in tests) tested.Add(await test);
        return tested;

        async Task<TestedNode> TestAsync(TestedNode node)
        {
            var paths = node.IsLinked ? await PollAsync(node, check, cancel) : null;
            lock (_gate) _report = _report with { Tested = _report.Tested + 1 };
            return node with { Paths = paths };
        }
    }

    /// <returns>Null if the node does not report its paths.</returns>
    private async Task<List<PathResult>?> PollAsync(TestedNode node, ulong check, CancellationToken cancel)
    {
        var deadline = new Deadline(time, node.Writer is null ? HostWithin : WriterWithin);
        while (deadline.Left > TimeSpan.Zero)
        {
            var report = Read(await ask(node.Id, new Request { CheckPaths = check }, cancel));
            if (report is null) return null;
            if (report.IsDone)
                return [.. node.Writer is null ? report.Paths.Take(HostPathsMax).Select(Confine) : report.Paths];
            await Task.Delay(PollEvery, time, cancel);
        }

        return null;
    }

    private static PathReport? Read(NodeAnswer answer)
    {
        try
        {
            return answer.IsError ? null : PathReport.Parser.ParseFrom(answer.Json.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Sanitises a host's result: it can only be a path to a writer, and its texts are truncated.</summary>
    private static PathResult Confine(PathResult path) => new()
    {
        Address = FaultText.Cut(path.Address, MembershipLimits.ErrorLengthMax),
        Cause = FaultText.Cut(path.Cause, MembershipLimits.ErrorLengthMax),
        Writer = FaultText.Cut(path.Writer, MembershipLimits.IdLengthMax),
        State = path.State == PathState.Working ? PathState.Working : PathState.Failing,
    };
}

using System.Collections.Concurrent;
using Weir.Node.Operate.Requests;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Ledger;

/// <summary>Asks all running nodes for their stream counts, for one audit. Thread-safe.</summary>
internal sealed class AuditCounts(Participation cluster, string selector, CancellationToken cancel) : IDisposable
{
    private readonly ConcurrentQueue<string> _errors = new();
    private readonly SemaphoreSlim _turn = new(1);
    private FleetCounts? _latest;
    private int _recounts; // the number of recounts started so far

    /// <summary>The errors of all failed count requests to nodes during this audit.</summary>
    public IEnumerable<string> Errors => _errors;

    /// <param name="since">Hours since the Unix epoch.</param>
    public async Task<FleetCounts> CountAsync(int since)
    {
        var answers = await NodeAnswers.AskAllAsync(
            cluster, () => new Request { CountStreams = new() { Selector = selector, Since = since } }, cancel);
        var nodes = new Dictionary<string, StreamCounts>();
        foreach (var (node, answer) in answers)
        {
            if (answer.IsError) _errors.Enqueue(answer.Error);
            else nodes[node] = NodeAnswers.Read<StreamCounts>(answer);
        }

        return new FleetCounts(nodes);
    }

    /// <summary>Counts the dead letters of all nodes. A node that does not answer is skipped without an error, because
    /// the ledger has the total of its dead letters.</summary>
    public async Task<List<CountedLetters>> CountDeadLettersAsync(DateTimeOffset since)
    {
        var wanted = new CountStreams
        {
            Selector = selector, Since = (int)(since - DateTimeOffset.UnixEpoch).TotalHours, WithDeadLetters = true,
        };
        var answers = await NodeAnswers.AskAllAsync(cluster, () => new Request { CountStreams = wanted }, cancel);
        return
        [
            .. answers.Where(node => !node.Answer.IsError)
                .SelectMany(node => NodeAnswers.Read<StreamCounts>(node.Answer).DeadLetters ?? []),
        ];
    }

    /// <summary>Returns counts that were taken after the call began. Callers that wait together share them.</summary>
    /// <param name="since">Hours since the Unix epoch. Must be the same in every call.</param>
    public async Task<FleetCounts> RecountAsync(int since)
    {
        var begun = Volatile.Read(ref _recounts);
        await _turn.WaitAsync(cancel);
        try
        {
            if (_recounts > begun && _latest is not null) return _latest;
            Interlocked.Increment(ref _recounts);
            _latest = await CountAsync(since);
            return _latest;
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();
}

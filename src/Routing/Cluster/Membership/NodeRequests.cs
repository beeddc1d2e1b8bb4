using System.Collections.Concurrent;
using System.Threading.Channels;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Cluster.Membership;

/// <summary>The result of a request to a node.</summary>
/// <param name="Error">A readable error message; "" on success. A node puts its own name into the errors that it
/// sends.</param>
/// <param name="Json">The result as UTF-8 JSON.</param>
public readonly record struct NodeAnswer(string Error, ReadOnlyMemory<byte> Json)
{
    public bool IsError => Error.Length > 0;

    /// <summary>The name by which the error calls the node; null if it names none.</summary>
    internal string? NodeName { get; init; }

    /// <summary>The error for a list about several nodes, in which each entry has to identify its node.</summary>
    /// <param name="name">From <see cref="NodeNames"/>, so it has the id if nodes share a name.</param>
    internal string DescribeError(string name) => NodeName == name ? Error : $"node {name}: {Error}";
}

/// <summary>Answers the requests of other nodes to this node.</summary>
public interface INodeService
{
    /// <summary>Answers a request. It is called for one request at a time.</summary>
    ValueTask<NodeAnswer> AnswerAsync(Request request, CancellationToken cancel);
}

/// <summary>Sends requests to nodes, including this one, and answers their requests.</summary>
public sealed class NodeRequests(
    NodeLink link, INodeService service, Members members, NodeEvents events, TimeProvider time, Random random)
{
    private readonly MembershipEvents _events = new(events);
    /// <summary>The maximum number of queued incoming requests. Further ones are dropped and counted.</summary>
    private const int WaitingMax = 64;

    /// <summary>The maximum number of this node's requests that can be in flight.</summary>
    private const int AskedMax = 1024;

    private readonly ConcurrentDictionary<ulong, Asked> _asked = new();
    private readonly Channel<(string From, Request Request)> _waiting =
        Channel.CreateBounded<(string, Request)>(new BoundedChannelOptions(WaitingMax) { SingleReader = true });

    private long _lastId = random.NextInt64();

    /// <summary>Used to publish this node's state before it answers a ledger request, so that <c>weir status</c> also
    /// shows the problem behind a loss in the ledger. Null on a standalone node and in a RabbitMQ fleet.</summary>
    internal Presence? Presence { get; init; }

    /// <summary>Whether a request of this node is waiting for its answer.</summary>
    internal bool IsAwaitingAnswer => !_asked.IsEmpty;

    /// <summary>Asks a node and waits for <see cref="MembershipLimits.AnswerWithin"/> at the most.</summary>
    public async ValueTask<NodeAnswer> AskAsync(string node, Request request, CancellationToken cancel)
    {
        if (_asked.Count >= AskedMax) return Failed("too many requests to nodes are in progress: try again");
        request.Id = (ulong)Interlocked.Increment(ref _lastId);
        var asked = new Asked(node);
        _asked[request.Id] = asked;
        await using var timer = time.CreateTimer(
            _ => asked.Answered.TrySetResult(
                FailedAt(node, $"did not respond in {MembershipLimits.AnswerWithin.TotalSeconds:0} s")),
            null, MembershipLimits.AnswerWithin, Timeout.InfiniteTimeSpan);
        await using var stopped = cancel.UnsafeRegister(
            static (state, token) => ((Asked)state!).Answered.TrySetCanceled(token), asked);
        try
        {
            if (!await link.SendAsync(node, new NodeMessage { Request = request }, cancel))
                return FailedAt(node, "cannot be reached: there is no connection to "
                    + (members.AreLinked ? "it" : "the broker"));
            return await asked.Answered.Task;
        }
        finally
        {
            _asked.TryRemove(request.Id, out _);
        }
    }

    /// <summary>Completes the request that an answer belongs to. An answer that nobody awaits any more is
    /// skipped.</summary>
    public void Complete(string from, Answer answer)
    {
        if (_asked.TryGetValue(answer.Id, out var asked) && asked.Node == from)
        {
            var name = answer.Error.Length > 0 ? members.Find(from)?.State.Name : null;
            asked.Answered.TrySetResult(new NodeAnswer(answer.Error, answer.Json.Memory) { NodeName = name });
        }
        else _events.NodeMessageSkipped("late_answer", $"from {from}");
    }

    /// <summary>Queues a node's request for <see cref="RunAsync"/>, which answers it.</summary>
    public void Take(string from, Request request)
    {
        if (!_waiting.Writer.TryWrite((from, request))) _events.NodeMessageSkipped("too_many_requests", $"from {from}");
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            var (from, request) = await _waiting.Reader.ReadAsync(cancel);
            var answer = await AnswerAsync(request, cancel);
            if (request.ReadLedger is not null && from != link.Self.Id && Presence is not null)
                await Presence.PublishAsync(cancel);
            await link.SendAsync(from, new NodeMessage
            {
                Answer = new Answer
                {
                    Id = request.Id,
                    Error = answer.Error,
                    Json = UnsafeByteOperations.UnsafeWrap(answer.Json),
                },
            }, cancel);
        }
    }

    private async ValueTask<NodeAnswer> AnswerAsync(Request request, CancellationToken cancel)
    {
        if (request.WhatCase == Request.WhatOneofCase.None)
            return Failed(
                $"node {link.Self.Name} runs version {link.Self.Version}, which does not support this request");
        var answer = await service.AnswerAsync(request, cancel);
        // Leave room for the other fields of the message.
        return answer.Json.Length < MembershipLimits.MessageBytesMax - 1024
            ? answer : Failed($"the response from node {link.Self.Name} is too large: {answer.Json.Length} bytes");
    }

    private static NodeAnswer Failed(string error) => new(error, default);

    private NodeAnswer FailedAt(string node, string problem)
    {
        var name = members.Names.Of(node);
        return new NodeAnswer($"node {name} {problem}", default) { NodeName = name };
    }

    private sealed record Asked(string Node)
    {
        public TaskCompletionSource<NodeAnswer> Answered { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

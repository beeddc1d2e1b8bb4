using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Foundation.Ports;

/// <summary>The outcome of publishing a message to the broker.</summary>
public enum PublishOutcome : byte
{
    /// <summary>The broker has stored and replicated the message, and is now responsible for it.</summary>
    Confirmed,

    /// <summary>The broker rejected the message, for example because the queue is full. The sender must keep
    /// it.</summary>
    Refused,

    /// <summary>The message was sent, but no confirmation arrived. It may be in the queue, so sending it again may
    /// duplicate it.</summary>
    Unknown,

    /// <summary>The message was not sent, because there is no connection, or an alarm blocks the broker.</summary>
    NotSent,

    /// <summary>The message exceeds the broker's size limit. Sending it again does not help.</summary>
    TooLarge,
}

/// <summary>What a queue is for. It decides the arguments of the queue.</summary>
public enum QueueUse : byte
{
    /// <summary>Fragments for the writer of a shard. Limited in bytes; a full queue rejects messages.</summary>
    Shard,

    /// <summary>Fragments of one lane that a writer has parked: stored for a later retry, because the endpoint does not
    /// accept them. Limited in bytes; a full queue rejects messages.</summary>
    Parked,

    /// <summary>Small messages ("notes") that say which lanes of a shard have fragments in a <see cref="Parked"/>
    /// queue.</summary>
    ParkedIndex,

    /// <summary>Fragments that an endpoint has permanently rejected.</summary>
    DeadLetters,
}

/// <param name="Unread">Messages in the queue, and delivered ones that this session has not read yet.</param>
/// <param name="IsOwn">Whether the queue delivers to this session, and no other session holds its messages. Reliable
/// only when nothing is unread.</param>
public readonly record struct QueueDepth(long Unread, bool IsOwn);

/// <param name="IsConnected">Whether the node's connections for publishing and for consuming are both open.</param>
/// <param name="Node">The connected broker, without credentials; "" when there is none.</param>
/// <param name="BlockedBy">The alarm (memory or disk) for which the broker blocks publishing; "" if it is not
/// blocked.</param>
/// <param name="LastError">The reason why there is no connection; "" while connected. Never contains a secret.</param>
public sealed record BrokerStatus(bool IsConnected, string Node, string BlockedBy, string LastError)
{
    /// <summary>The time since which the broker has been unreachable or blocked; null while it is healthy.</summary>
    public DateTimeOffset? TroubledSince { get; init; }

    /// <summary>A message that says why this node cannot join the cluster; "" if it can.</summary>
    public string Refusal { get; init; } = "";

    /// <summary>Queues from which the broker discards messages, or may do so, with the reason.</summary>
    public IReadOnlyList<string> Risks { get; init; } = [];

    /// <summary>The structured fault for <see cref="LastError"/>.</summary>
    internal Fault? ConnectionFault { get; init; }

    /// <summary>The structured fault for <see cref="Refusal"/>.</summary>
    internal Fault? ShardFault { get; init; }

    /// <summary>The structured faults for <see cref="Risks"/>.</summary>
    internal IReadOnlyList<Fault> QueueFaults { get; init; } = [];

    /// <summary>Creates the fault that describes the outage, while the broker is disconnected or blocked.</summary>
    internal Fault CreateOutageFault() => IsConnected
        ? BrokerFaults.Blocked.Create().With("error", BlockedBy)
        : ConnectionFault ?? BrokerFaults.Unreachable.Create().With("error", LastError);
}

/// <summary>The replicated queues between agents and writers. It connects, and reconnects, by itself.</summary>
public interface IBroker
{
    BrokerStatus Status { get; }

    /// <summary>Creates the queue if it does not exist. Waits for a connection.</summary>
    ValueTask DeclareAsync(string queue, QueueUse use, CancellationToken cancel);

    /// <summary>Checks whether a queue works. A queue without a leader can be declared, but neither accepts nor
    /// delivers messages, and reading it ends the connection. The check puts a test message into the queue,
    /// which no session shows.</summary>
    /// <returns>False if the queue accepted nothing for <see cref="BrokerLimits.LeaderlessAfter"/> although the broker
    /// was reachable.</returns>
    ValueTask<bool> HasLeaderAsync(string queue, CancellationToken cancel);

    /// <summary>Moves the messages of an old queue to the end of another one, in order. Returns when the old queue is
    /// empty or does not exist. Only one node at a time may do this.</summary>
    /// <returns>Whether there is such an old queue.</returns>
    /// <exception cref="BrokerSessionLostException">Messages that were not moved are
    /// still in the old queue.</exception>
    ValueTask<bool> MoveAsync(string from, string to, CancellationToken cancel);

    /// <summary>Publishes a message. Messages arrive in the order of the calls, except those that are rejected. The
    /// task completes with the broker's confirmation.</summary>
    /// <remarks>A full queue may reject one message and accept the next. When the order matters, the sender waits for
    /// each confirmation before it sends the next message.</remarks>
    /// <param name="message">Must not change until the task completes.</param>
    Task<PublishOutcome> PublishAsync(string queue, ReadOnlyMemory<byte> message, CancellationToken cancel);

    /// <summary>Opens a session for reading. Waits for a connection.</summary>
    ValueTask<IBrokerSession> OpenSessionAsync(CancellationToken cancel);
}

/// <summary>Reads queues. When it is disposed or lost, messages that were not acknowledged return to their queues, in
/// order, for the next consumer.</summary>
/// <remarks>Only one loop may read. Other threads can call the other members at the same time.</remarks>
public interface IBrokerSession : IAsyncDisposable
{
    /// <summary>The last time at which the broker confirmed that this session is alive, as a
    /// <see cref="TimeProvider.GetTimestamp"/>. The check is repeated about every second. A session that holds no
    /// fragment needs no check, and returns the current time.</summary>
    /// <remarks>When it is older than <see cref="BrokerLimits.LeaseMax"/>, another session
    /// may own the queues.</remarks>
    long ProvedAliveAt { get; }

    /// <summary>Whether the session is known to be closed or lost, so that another session may already own the
    /// queues.</summary>
    bool HasEnded => false;

    /// <summary>Starts to consume a queue. The queue delivers to one session at a time, the one that
    /// has waited longest.</summary>
    /// <param name="use">What the queue was declared for. It decides how many messages are
    /// delivered ahead (<see cref="BrokerLimits.InHandMax"/>).</param>
    ValueTask ConsumeAsync(string queue, QueueUse use, CancellationToken cancel);

    /// <summary>Returns the next message from any of the consumed queues. The broker has just confirmed that this
    /// session owns it.</summary>
    /// <exception cref="BrokerSessionLostException">The session was lost, and all unacknowledged messages returned to
    /// their queues.</exception>
    ValueTask<BrokerMessage> ReadAsync(CancellationToken cancel);

    /// <summary>Number of messages that <see cref="ReadAsync"/> has returned. A reader that has handled
    /// this many is finished.</summary>
    long MessagesRead { get; }

    /// <summary>Acknowledges a message, in any order and from any thread. Never blocks, and does nothing on a lost
    /// session.</summary>
    void Acknowledge(BrokerMessage message);

    /// <exception cref="BrokerSessionLostException">The session was lost, and all unacknowledged messages returned to
    /// their queues.</exception>
    ValueTask<QueueDepth> InspectAsync(string queue, CancellationToken cancel);

    /// <summary>Deletes a queue with its messages, but only while the broker considers this session alive. So it never
    /// deletes a queue that another session owns by now. Does nothing when the queue does not exist.</summary>
    /// <exception cref="BrokerSessionLostException">The session was lost, and all unacknowledged messages returned to
    /// their queues.</exception>
    ValueTask DeleteAsync(string queue, CancellationToken cancel);

    /// <summary>Returns the approximate number of messages that have not been delivered to any consumer. Cheaper than
    /// <see cref="InspectAsync"/>.</summary>
    /// <exception cref="BrokerSessionLostException">The session was lost, and all unacknowledged messages returned to
    /// their queues.</exception>
    ValueTask<long> CountAsync(string queue, CancellationToken cancel);
}

/// <param name="Tag">Identifies the message within its session.</param>
/// <param name="Body">Valid until the message is acknowledged or its session is disposed. It stays valid if the session
/// is lost.</param>
/// <param name="IsRedelivered">Whether the message was delivered before. It is not known what the earlier consumer did
/// with it.</param>
public sealed record BrokerMessage(string Queue, ulong Tag, ReadOnlyMemory<byte> Body, bool IsRedelivered);

/// <summary>The session ended: the connection broke, or the broker closed it.</summary>
public sealed class BrokerSessionLostException(string reason) : IOException(reason);

public static class BrokerLimits
{
    /// <summary>After this long without confirmation that a session is alive, the broker may have closed it. The broker
    /// actually takes at least twice as long.</summary>
    public static readonly TimeSpan LeaseMax = TimeSpan.FromSeconds(5);

    /// <summary>A queue that accepts nothing for this long has no leader. An election takes much less time.</summary>
    public static readonly TimeSpan LeaderlessAfter = TimeSpan.FromSeconds(10);

    /// <summary>The longest time that a message may stay unacknowledged. RabbitMQ considers a consumer dead after 30
    /// minutes and ends its session. A message that is needed for longer is published again and then
    /// acknowledged.</summary>
    public static readonly TimeSpan HoldMax = TimeSpan.FromMinutes(15);

    /// <summary>Returns the prefetch count: the most unacknowledged messages of a queue that are delivered to a
    /// session.</summary>
    /// <remarks>The count must be the same for all sessions of a queue, on all nodes and in all versions that may run
    /// side by side. The broker first redelivers requeued messages, in the order in which they were requeued. If a
    /// session got only some of them and was then lost, these would be requeued behind the rest, and the order would
    /// change. A session with as large a prefetch count as any earlier one gets all of them.</remarks>
    public static int InHandMax(QueueUse use) => use switch
    {
        // 64 fragments of about 128 KiB compressed take 8 MiB per shard. If all 64 go into one push every 150 ms, a
        // shard delivers about 400 fragments per second.
        QueueUse.Shard => 64,
        QueueUse.Parked => 16,
        QueueUse.ParkedIndex => 10_000, // notes are small, and each parked lane keeps one unacknowledged
        _ => 64, // dead letters that are being read; each returns to the queue at once
    };
}

/// <summary>Messages between nodes: presence, requests and live tails. They can get lost, and no log
/// line depends on them.</summary>
public interface INodeMessages
{
    /// <param name="node">The id of the receiving node, or null for all nodes including this one.</param>
    /// <returns>False when there is no connection.</returns>
    ValueTask<bool> SendAsync(string? node, ReadOnlyMemory<byte> message, CancellationToken cancel);

    /// <summary>Waits for the next message to this node, also while it reconnects.</summary>
    ValueTask<ReadOnlyMemory<byte>> ReceiveAsync(CancellationToken cancel);
}

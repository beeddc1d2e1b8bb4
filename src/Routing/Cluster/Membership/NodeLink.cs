using System.Threading.Channels;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Membership;

/// <summary>Sends messages to nodes, and validates the messages that arrive.</summary>
/// <remarks>A node's messages to itself never leave the process, so a standalone or cut-off node answers for itself
/// with the same code.</remarks>
/// <param name="wire">The transport between the nodes of a cluster. Null on a standalone node.</param>
public sealed class NodeLink(NodeSelf self, INodeMessages? wire, NodeEvents events, TimeProvider time)
{
    private readonly MembershipEvents _events = new(events);
    /// <summary>The maximum number of queued messages from the node to itself. Further ones are dropped, as on any
    /// other transport.</summary>
    private const int OwnMax = 1024;

    private static readonly long StartedAtMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private readonly long _startedAtMs = self.StartedAt.ToUnixTimeMilliseconds();
    private readonly ulong _runId = (ulong)Random.Shared.NextInt64(1, long.MaxValue);
    private readonly Channel<ReadOnlyMemory<byte>> _own = Channel.CreateBounded<ReadOnlyMemory<byte>>(
        new BoundedChannelOptions(OwnMax)
        {
            SingleReader = true, FullMode = BoundedChannelFullMode.DropWrite,
            AllowSynchronousContinuations = true, // the reader never blocks, so no other thread is woken
        });
    private long _twinHeardAt; // when another node with this id last reported; 0 for never

    public NodeSelf Self => self;

    /// <summary>Whether another node with this node's id has reported recently.</summary>
    public bool HasTwin => Volatile.Read(ref _twinHeardAt) is var at and not 0
        && time.GetElapsedTime(at) < MembershipLimits.GoneAfter;

    /// <summary>Whether the node is standalone, and so has no transport to other nodes.</summary>
    public bool IsAlone => wire is null;

    /// <summary>Fills in the sender fields of a message.</summary>
    public NodeMessage Sign(NodeMessage message)
    {
        message.From = self.Id;
        message.StartedAtMs = _startedAtMs;
        message.RunId = _runId;
        return message;
    }

    /// <param name="node">The id of the recipient; null for all nodes, including this one.</param>
    /// <param name="message">The message. This method fills in its sender fields.</param>
    /// <returns>False if the message will certainly not arrive.</returns>
    public async ValueTask<bool> SendAsync(string? node, NodeMessage message, CancellationToken cancel)
    {
        var bytes = Sign(message).ToByteArray();
        if (bytes.Length > MembershipLimits.MessageBytesMax) return false;
        var isForSelf = node is null || node == self.Id;
        if (isForSelf) _own.Writer.TryWrite(bytes);
        if (node == self.Id || wire is null) return isForSelf;
        return await wire.SendAsync(node, bytes, cancel);
    }

    /// <summary>Passes this node's messages to itself to <paramref name="handle"/>, until it is cancelled.</summary>
    /// <param name="handle">Receives each message and its size. Must not block.</param>
    public async Task ReceiveOwnAsync(Action<NodeMessage, int> handle, CancellationToken cancel)
    {
        while (await _own.Reader.WaitToReadAsync(cancel))
        {
            while (_own.Reader.TryRead(out var bytes))
                if (Read(bytes) is { } message) handle(message, bytes.Length);
        }
    }

    /// <summary>Passes the messages of other nodes to <paramref name="handle"/>, until it is cancelled. Returns at once
    /// on a standalone node.</summary>
    /// <param name="handle">Receives each message and its size. Must not block.</param>
    public async Task ReceiveAsync(Action<NodeMessage, int> handle, CancellationToken cancel)
    {
        while (wire is not null)
        {
            if (wire is IParsedMessages parsed)
            {
                var message = await parsed.ReceiveParsedAsync(cancel);
                var size = message.CalculateSize();
                if (CheckSize(size) && CheckSender(message)) Take(message, size, handle);
            }
            else
            {
                var bytes = await wire.ReceiveAsync(cancel);
                if (Read(bytes) is { } message) Take(message, bytes.Length, handle);
            }
        }
    }

    private void Take(NodeMessage message, int size, Action<NodeMessage, int> handle)
    {
        if (message.From != self.Id) handle(message, size);
        else if (message.RunId != _runId && message.BodyCase == NodeMessage.BodyOneofCase.State)
        {
            Volatile.Write(ref _twinHeardAt, time.GetTimestamp());
            _events.NodeIdTaken(self.Id);
        }
    }

    /// <returns>Null if the message is too large or malformed. It is then counted as skipped.</returns>
    private NodeMessage? Read(ReadOnlyMemory<byte> bytes)
    {
        if (!CheckSize(bytes.Length)) return null;
        try
        {
            var message = NodeMessage.Parser.ParseFrom(bytes.Span);
            return CheckSender(message) ? message : null;
        }
        catch (InvalidProtocolBufferException malformed)
        {
            _events.NodeMessageSkipped("malformed", malformed.Message);
            return null;
        }
    }

    /// <returns>False if a message of this size is too large. It is then counted as skipped.</returns>
    private bool CheckSize(int bytes)
    {
        if (bytes <= MembershipLimits.MessageBytesMax) return true;
        _events.NodeMessageSkipped("too_large", $"{bytes} bytes");
        return false;
    }

    /// <returns>False if the sender's id or start time is invalid. The message is then counted as skipped.</returns>
    private bool CheckSender(NodeMessage message)
    {
        if (IsId(message.From) && message.StartedAtMs >= 0 && message.StartedAtMs <= StartedAtMax) return true;
        _events.NodeMessageSkipped("malformed", "missing sender or start time");
        return false;
    }

    private static bool IsId(string id)
    {
        if (id.Length is 0 or > MembershipLimits.IdLengthMax) return false;
        foreach (var letter in id)
            if (!char.IsAsciiLetterOrDigit(letter) && letter is not ('-' or '_' or '.')) return false;
        return true;
    }
}

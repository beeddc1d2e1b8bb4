using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Calls;

/// <summary>One side of a call between two nodes. One send and one receive may be in progress at a time.</summary>
internal interface ICall<in TSent, TReceived> : IDisposable
{
    /// <summary>Sends a message, and waits while the other side is not reading. The caller may reuse the message
    /// afterwards.</summary>
    /// <exception cref="CallException">The call has ended.</exception>
    ValueTask SendAsync(TSent message, CancellationToken cancel);

    /// <returns>The next message. The bytes of a chunk are valid until the next receive.</returns>
    /// <exception cref="CallException">The call has ended.</exception>
    ValueTask<TReceived> ReceiveAsync(CancellationToken cancel);

    /// <summary>Reports that the other side has not responded in time, so the connection may be dead.</summary>
    void NoteTimeout()
    {
    }
}

/// <summary>Opens calls to writers. A call that cannot be established fails at its first use.</summary>
internal interface IWriterCalls
{
    Uplink Uplink { get; }

    /// <param name="address">As <c>host:port</c>.</param>
    ICall<HostMessage, WriterMessage> Offer(string address);

    /// <inheritdoc cref="Offer"/>
    ICall<LinkMessage, LinkMessage> Attend(string address);

    /// <summary>Runs the offers of one lane, one attempt at a time. It gets an attempt from
    /// <paramref name="readSpoolAsync"/>, calls the attempt's steps in order, and only then gets the next attempt. The
    /// task ends with the exception of the first step that throws or is cancelled.</summary>
    Task ForwardAsync(Func<Task<IOfferAttempt>> readSpoolAsync);
}

/// <summary>A call could not be established, was interrupted, or was ended by the other side.</summary>
internal sealed class CallException(string reason) : IOException(reason)
{
    /// <summary>The HTTP status with which a proxy refused the connection; null for other failures.</summary>
    public int? ProxyStatus { get; init; }

    /// <summary>Whether the connection was refused, because nothing listens at the address.</summary>
    public bool IsRefused { get; init; }
}

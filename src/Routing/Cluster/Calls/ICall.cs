using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Calls;

/// <summary>One side of a call between two nodes. One send and one receive may be under way at a time.</summary>
internal interface ICall<in TSent, TReceived> : IDisposable
{
    /// <summary>Waits while the other side does not read. The message is the caller's again afterwards.</summary>
    /// <exception cref="CallException">The call has ended.</exception>
    ValueTask SendAsync(TSent message, CancellationToken cancel);

    /// <returns>The bytes of a chunk are valid until the next receive.</returns>
    /// <exception cref="CallException">The call has ended.</exception>
    ValueTask<TReceived> ReceiveAsync(CancellationToken cancel);

    /// <summary>The other side has missed its turn, so the connection may be dead.</summary>
    void NoteTimeout()
    {
    }
}

/// <summary>Calls writers. A call that does not come about fails at its first use.</summary>
internal interface IWriterCalls
{
    Uplink Uplink { get; }

    /// <param name="address">As <c>host:port</c>.</param>
    ICall<HostMessage, WriterMessage> Offer(string address);

    /// <inheritdoc cref="Offer"/>
    ICall<LinkMessage, LinkMessage> Attend(string address);

    /// <summary>Runs the stream of one lane: reads an attempt, takes it through its steps, and only then reads the
    /// next. Ends with the exception of the first step that throws or is cancelled.</summary>
    Task ForwardAsync(Func<Task<IOfferAttempt>> readSpoolAsync);
}

/// <summary>A call did not come about, broke, or was ended by the other side.</summary>
internal sealed class CallException(string reason) : IOException(reason)
{
    /// <summary>The HTTP status with which a proxy refused the connection; null for other failures.</summary>
    public int? ProxyStatus { get; init; }
}

using Weir.Node.Watch.Alerting.Rules;

namespace Weir.Node.Watch.Alerting.Notifying;

/// <summary>Sends notifications directly from this node to a receiver.</summary>
internal interface IReceiverClient : IDisposable
{
    static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(5);
    static readonly TimeSpan SendWithin = TimeSpan.FromSeconds(30);

    Task<SendOutcome> SendAsync(AlertReceiver receiver, Notification message, CancellationToken cancel);

    /// <summary>Opens a connection, and sends no request.</summary>
    /// <returns>Why the connection failed; null on success.</returns>
    Task<string?> ConnectAsync(AlertReceiver receiver, TimeSpan within, CancellationToken cancel);
}

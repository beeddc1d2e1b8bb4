using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>Reads with a timeout, for when it is unknown whether more messages will arrive: the broker limits the
/// prefetch, and delivers a queue to only one session at a time.</summary>
internal static class PatientReads
{
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(1);

    /// <returns>Null when no message came in time.</returns>
    /// <exception cref="BrokerSessionLostException">The session was lost, and all unacknowledged messages returned to
    /// their queues.</exception>
    public static async ValueTask<BrokerMessage?> TryReadAsync(
        this IBrokerSession session, TimeProvider time, CancellationToken cancel)
    {
        using var silence = new CancellationTokenSource(SilenceMax, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, silence.Token);
        try
        {
            return await session.ReadAsync(either.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return null;
        }
    }
}

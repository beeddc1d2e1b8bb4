using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>Reads a queue when nobody knows whether more messages will come: the broker limits how many it delivers
/// ahead, and serves one session at a time.</summary>
internal static class PatientReads
{
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(1);

    /// <returns>Null when no message came in time.</returns>
    /// <exception cref="BrokerSessionLostException">All messages that were not acknowledged went back.</exception>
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

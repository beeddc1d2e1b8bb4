using Tmds.DBus.Protocol;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Asks systemd whether the host is shutting down. During a shutdown, units can stop containers while Docker
/// still responds.</summary>
internal static class SystemShutdown
{
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(2);

    /// <param name="socket">The socket of the D-Bus system bus.</param>
    /// <returns>False on a host without a bus. True if the bus does not answer, because it may have stopped.</returns>
    public static async Task<bool> MayHaveBegunAsync(string? socket, TimeProvider time, CancellationToken cancel)
    {
        if (!File.Exists(socket)) return false;
        using var timeUp = new CancellationTokenSource(AnswerWithin, time);
        using var late = CancellationTokenSource.CreateLinkedTokenSource(timeUp.Token, cancel);
        try
        {
            using var bus = new SystemBus(socket, "org.freedesktop.systemd1");
            await bus.ConnectAsync(late.Token);
            var state = await bus.GetAsync(
                "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager", "SystemState", late.Token);
            return state.Type == VariantValueType.String && state.GetString() == "stopping";
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            return true;
        }
    }
}

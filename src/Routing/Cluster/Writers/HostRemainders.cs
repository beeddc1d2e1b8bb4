using System.Globalization;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Finds the undelivered data that a departed host leaves behind, other than its backlog.</summary>
internal static class HostRemainders
{
    /// <summary>Returns the dead letters, held lines and read lag. Only lag that was already a problem counts, because
    /// a busy file always has a few unread bytes.</summary>
    /// <param name="state">The host's last report.</param>
    /// <param name="last">The final goodbye, which the host sends after its last push; null if there was none.</param>
    /// <returns>Null if the host leaves no such data.</returns>
    public static HostRemainder? Find(NodeState state, Goodbye? last)
    {
        var remainder = new HostRemainder
        {
            DeadLetters = Math.Max(last?.Remainder?.DeadLetters ?? state.Spool?.DeadLetters ?? 0, 0),
            HeldLines = Math.Max(last?.Remainder?.HeldLines ?? 0, 0),
            LagSeconds = state.Faults.Where(fault => fault.Code == ComponentFaults.Lagging.Code)
                .Select(GetLagSeconds).DefaultIfEmpty().Max(),
        };
        return remainder is { DeadLetters: 0, HeldLines: 0, LagSeconds: 0 } ? null : remainder;
    }

    private static long GetLagSeconds(FaultState lagging) =>
        long.TryParse(FaultMessages.Read(lagging)["lag"], CultureInfo.InvariantCulture, out var seconds)
            ? Math.Max(seconds, 1) : 1;
}

using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>Determines at startup whether a node is a member of a fleet, or should join one.</summary>
internal static class MembershipFinder
{
    private static readonly Backoff Pause = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(5));

    /// <summary>Reads or creates the membership. A new writer waits here until it is enrolled. A host does not wait, so
    /// that it can collect data meanwhile.</summary>
    /// <returns>Null if the node is not in a fleet of writers.</returns>
    /// <exception cref="IOException">The membership or the token cannot be used.</exception>
    public static async Task<Membership?> FindAsync(
        string storage, FleetSettings settings, IProcessLog log, TimeProvider time, CancellationToken cancel)
    {
        var member = Membership.Read(storage);
        if (member is { IsWriter: false } && settings is { IsStandaloneWithoutToken: true, HasToken: false })
        {
            log.Write(LogSeverity.Info, "cluster", "no cluster token is configured, so the stored membership is "
                + "ignored and this node pushes to its own endpoints");
            return null;
        }

        if (member is { IsWriter: true }) CheckWriterToken(member, settings, log);
        if (member is not null || !settings.HasToken) return member;
        member = Membership.Create(storage);
        for (var (failures, said) = (1, ""); ; failures++)
        {
            try
            {
                if (settings.ReadToken() is { IsForWriters: true } token)
                    await Enroller.EnrolAsync(member, token, settings.NodeName, time, cancel);
                return member;
            }
            catch (EnrolmentException away) when (away.MayPass)
            {
                if (away.Message != said) log.Write(LogSeverity.Warn, "cluster", $"waiting to join: {away.Message}");
                said = away.Message;
                await Task.Delay(Pause.Delay(failures), time, cancel);
            }
        }
    }

    public static void WarnOfUnusedToken(IProcessLog log, string reason) =>
        log.Write(LogSeverity.Warn, "cluster", $"the configured cluster token is not used: {reason}");

    /// <summary>Warns if the token does not match. A token never replaces a writer's membership, which may hold the
    /// only copy of the cluster key.</summary>
    private static void CheckWriterToken(Membership writer, FleetSettings settings, IProcessLog log)
    {
        try
        {
            if (settings.ReadTokenIfPresent() is { } token && TokenMismatch.Find(writer, token) is { } mismatch)
                WarnOfUnusedToken(log, mismatch);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            WarnOfUnusedToken(log, failure.Message);
        }
    }
}

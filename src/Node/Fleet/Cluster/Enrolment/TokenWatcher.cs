using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>Enrols a running host again with its configured token when no writer accepts the host, in three cases: its
/// certificate has expired, it has missed a key rotation, or the token's cluster has replaced the host's own at the
/// known writer addresses. Any other mismatch between the token and the membership is only logged.</summary>
/// <param name="isLinked">Whether a writer accepts the current certificate.</param>
/// <param name="replaced">Called after the membership has changed.</param>
internal sealed class TokenWatcher(
    Membership member, FleetSettings settings, Func<bool> isLinked, Action replaced, IProcessLog log, TimeProvider time)
{
    private static readonly Backoff Pause = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30));

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        string? logged = null;
        for (var round = 1; ; round++)
        {
            // The pause comes first, so that a host whose certificate works is linked by the first check.
            await Task.Delay(Pause.Delay(round), time, cancel);
            var (before, problem) = (member.Stored, (string?)null);
            try
            {
                if (settings.ReadTokenIfPresent() is { } token) problem = await ApplyAsync(token, cancel);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                problem = failure.Message;
            }

            // Report a new certificate even if saving it failed: it is already in use, and is saved in the background.
            if (member.Stored.Certificate != before.Certificate) replaced();
            if (problem is not null && problem != logged) MembershipFinder.WarnOfUnusedToken(log, problem);
            logged = problem;
        }
    }

    /// <returns>Why the token is not used; null when it matches or was applied.</returns>
    private async Task<string?> ApplyAsync(TokenContent token, CancellationToken cancel)
    {
        if (token.IsForWriters || isLinked()) return TokenMismatch.Find(member, token);
        if (MembershipMarks.IsRevoked(member))
            return "this host is revoked; to enrol it again, run `weir cluster leave --force` first";
        var isForeign = token.Authority != member.Stored.Authority;
        var isOutdated = member.IsExpired(time.GetUtcNow()) || TokenMismatch.CompareKeys(member, token) > 0;
        if (!isOutdated && !(isForeign && await IsClusterReplacedAsync(token, cancel)))
            return TokenMismatch.Find(member, token);

        await Enroller.EnrolAsync(member, token, settings.NodeName, time, cancel, settings.Proxy);
        if (isForeign)
        {
            log.Write(LogSeverity.Warn, "cluster", "this host has joined another cluster with the configured token; "
                + "the backlog for the former cluster's endpoints stays in the spool until `weir lanes move`; "
                + "lines that had no endpoint yet go to the new cluster");
        }
        else log.Write(LogSeverity.Info, "cluster", "replaced the outdated certificate using the configured token");
        return null;
    }

    /// <summary>Whether a writer of the token's cluster answers at one of the host's known writer addresses, and no
    /// writer of the host's own cluster answers at any of them.</summary>
    private async Task<bool> IsClusterReplacedAsync(TokenContent token, CancellationToken cancel)
    {
        var (own, other) = (Trust.Of(member.Stored), Trust.Of(token));
        var answers = await Task.WhenAll(member.Addresses.Select(
            address => WriterChannel.IdentifyAsync(address, [own, other], settings.Proxy, cancel)));
        return answers.Contains(other) && !answers.Contains(own);
    }
}

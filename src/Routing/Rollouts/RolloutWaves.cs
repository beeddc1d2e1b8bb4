using Weir.Routing.Cluster.Membership;

namespace Weir.Routing.Rollouts;

internal enum HostPhase
{
    Waiting,
    OnTrial,
    Passed,
    Failed,

    /// <summary>The host did not load the revision, because that needs the operator's consent.</summary>
    Declined,

    /// <summary>The host stopped reporting during its trial.</summary>
    Lost,
}

/// <summary>A host whose file a rollout changes.</summary>
/// <param name="IsChosen">Whether the operator selected the host with <c>--canary</c>.</param>
internal sealed record RolloutHost(Member Member, string File, HostPhase Phase, bool IsChosen)
{
    public bool IsOpen => Phase is HostPhase.Waiting or HostPhase.OnTrial;
}

/// <summary>Decides which of the hosts that share one file get the revision next.</summary>
/// <param name="hosts">The hosts, ordered with the best canary first.</param>
/// <param name="isSupervised">Whether the operator chose the canaries or will inspect them. If so, the search for a
/// canary with log lines ends as soon as one automatically chosen host has passed, instead of after
/// <see cref="QuietCanariesMax"/>.</param>
internal sealed class RolloutWaves(IReadOnlyList<RolloutHost> hosts, bool isSupervised)
{
    /// <summary>The factor by which each wave grows. With 5, a fleet of 5,000 hosts takes seven waves.</summary>
    private const int Growth = 5;

    /// <summary>The most canaries that are tried in search of one with log lines. A limit is needed, because lines may
    /// pause during every trial.</summary>
    private const int QuietCanariesMax = 3;

    /// <summary>A host counts as quiet below this rate. Hosts do not report changes in lower rates.</summary>
    private const double LinesPerSecondMin = 0.05;

    private readonly ILookup<HostPhase, RolloutHost> _hosts = hosts.ToLookup(host => host.Phase);

    /// <summary>Whether another canary is needed: no host has passed yet, or only quiet hosts have passed while another
    /// host has lines.</summary>
    public bool NeedsCanary => hosts.Any(host => host.IsOpen) && (!Passed.Any()
        || (!Passed.Any(host => HadLines(host.Member))
            && Passed.Count(host => !host.IsChosen) < (isSupervised ? 1 : QuietCanariesMax)
            && hosts.Any(host => host.Phase == HostPhase.OnTrial || (host.IsOpen && HasLines(host.Member)))));

    public IEnumerable<RolloutHost> OnTrial => _hosts[HostPhase.OnTrial];

    private IEnumerable<RolloutHost> Passed => _hosts[HostPhase.Passed];

    public static bool HasLines(Member host) => GetLineRate(host) >= LinesPerSecondMin;

    /// <summary>Log lines per second.</summary>
    public static double GetLineRate(Member host) =>
        host.State.Traffic is { } rates ? rates.ReadLines - rates.ReadSamples - rates.ReadSpans : 0;

    public IEnumerable<RolloutHost> ChooseNext()
    {
        var (passed, waiting) = (Passed.Count(), _hosts[HostPhase.Waiting]);
        var leftOut = hosts.Count(host => !host.IsOpen) - passed;
        // Choose as many new canaries as have declined or failed so far. Otherwise a fleet that declines a revision
        // would be tried one host at a time.
        if (NeedsCanary) return waiting.Take(Math.Max(leftOut, 1) - OnTrial.Count());
        var (settled, reach) = (passed + leftOut, 1);
        while (reach <= settled) reach *= Growth;
        return waiting.Take(Math.Min(reach - settled, Math.Max(passed * Growth, leftOut)) - OnTrial.Count());
    }

    private static bool HadLines(Member host) =>
        host.State.Managed.HasHadLines ? host.State.Managed.HadLines : HasLines(host);
}

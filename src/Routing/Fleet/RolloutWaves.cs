using Weir.Routing.Cluster.Membership;

namespace Weir.Routing.Fleet;

internal enum HostPhase
{
    Waiting,
    OnTrial,
    Passed,
    Failed,

    /// <summary>It did not load the revision, because that needs the operator's consent.</summary>
    Declined,

    /// <summary>It stopped reporting during its trial.</summary>
    Lost,
}

/// <summary>A host whose file a rollout changes.</summary>
/// <param name="IsChosen">By <c>--canary</c>.</param>
internal sealed record RolloutHost(Member Member, string File, HostPhase Phase, bool IsChosen)
{
    public bool IsOpen => Phase is HostPhase.Waiting or HostPhase.OnTrial;
}

/// <summary>Decides which hosts of one file go next.</summary>
/// <param name="hosts">The best canary first.</param>
/// <param name="isSupervised">The operator chose the canaries or will inspect them, so only one is added.</param>
internal sealed class RolloutWaves(IReadOnlyList<RolloutHost> hosts, bool isSupervised)
{
    /// <summary>5,000 hosts take seven waves.</summary>
    private const int Growth = 5;

    /// <summary>Lines may pause during every trial, so the search for them needs an end.</summary>
    private const int QuietCanariesMax = 3;

    /// <summary>Hosts stop reporting changes of a rate below this.</summary>
    private const double LinesPerSecondMin = 0.05;

    private readonly ILookup<HostPhase, RolloutHost> _hosts = hosts.ToLookup(host => host.Phase);

    /// <summary>No host has passed yet, or only quiet ones while another host has lines.</summary>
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
        // Replacements double in number, or a fleet that declines a revision would do so one host at a time.
        if (NeedsCanary) return waiting.Take(Math.Max(leftOut, 1) - OnTrial.Count());
        var (settled, reach) = (passed + leftOut, 1);
        while (reach <= settled) reach *= Growth;
        return waiting.Take(Math.Min(reach - settled, Math.Max(passed * Growth, leftOut)) - OnTrial.Count());
    }

    private static bool HadLines(Member host) =>
        host.State.Managed.HasHadLines ? host.State.Managed.HadLines : HasLines(host);
}

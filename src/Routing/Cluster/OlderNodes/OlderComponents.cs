using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.OlderNodes;

/// <summary>Interprets the health texts of components on nodes of 0.3.0 and earlier, which send no fault codes. The
/// phrases here match those releases, and must not change with the current fault texts.</summary>
internal static class OlderComponents
{
    private const string Separator = "; ";
    private const string DefaultRemedy =
        "correct its arguments, then `weir reload`; `weir nodes NODE` shows its details";

    // Phrases that are removed from a health text, because they would be mistaken for its remedy.
    private static readonly string[] Reassurances =
        ["retrying", "nothing is lost", "the other collectors are running", "it is tried again", "all others run"];

    // Pairs of a phrase and a remedy, for health texts without a remedy. The first matching phrase applies.
    private static readonly string[][] Remedies =
    [
        ["it faulted", ComponentFaults.Crashed.Remedy],
        ["be scraped:", "check that the target is running and reachable; `weir nodes NODE` lists all targets"],
        ["ddress already in use", "another process uses this port: stop it, or give the component another port"],
        ["cannot listen", "check the address, and that Weir's user may bind the port"],
        [" engine at ", "check that Docker is running and that Weir's user can access its socket (group docker)"],
        ["drop every one", "compare its rules with the labels of its targets (`weir nodes NODE`)"],
        ["no more samples", "fix the spool or lane problem first; scraping then resumes automatically"],
        ["ermission denied", "give Weir's user read permission"],
        ["was set back by", NodeFaults.ClockSetBack.Remedy],
    ];

    /// <returns>The node's texts as unclassified faults, for <see cref="Interpret"/>.</returns>
    public static IEnumerable<FaultState> ReadTexts(NodeState state) =>
        state.Unhealthy.Select((text, i) => ReadText(text, FaultLevel.Error, state.UnhealthySinceMs, i))
            .Concat(state.Degraded.Select((text, i) => ReadText(text, FaultLevel.Warning, state.DegradedSinceMs, i)));

    /// <param name="fault">An unclassified fault, whose cause is the whole text.</param>
    /// <param name="endpoints">The component's endpoints, if it is a destination.</param>
    /// <returns>Null if the text only repeats the problem of a spool, lane or shard.</returns>
    public static Fault? Interpret(Fault fault, string component, BrokerState? broker, IEnumerable<string> endpoints)
    {
        var text = fault["cause"];
        if (component.StartsWith("lane.", StringComparison.Ordinal) || endpoints.Append("held back by")
            .Append("no live writer").Any(start => text.StartsWith(start, StringComparison.Ordinal))) return null;
        var known = component switch
        {
            "configuration" => (fault.Level == FaultLevel.Error
                ? ConfigurationFaults.LoadFailed : ConfigurationFaults.Suspect).Create().With("error", text),
            "cluster.broker" when broker is not null => broker.BlockedBy.Length > 0
                ? BrokerFaults.Blocked.Create().With("error", broker.BlockedBy)
                : BrokerFaults.Unreachable.Create().With("error", broker.LastError),
            _ => Split(text, fault.Level),
        };
        return known with { Since = fault.Since };
    }

    /// <summary>If the host's last reload failed, stores that error in its goodbye as the reason why it cannot start
    /// again. Hosts of 0.8.0 and earlier do not check their configuration when they stop, and so send no start
    /// error.</summary>
    /// <param name="state">The host's last report.</param>
    public static Goodbye AddStartError(Goodbye last, NodeState state)
    {
        var reload = state.Faults.FirstOrDefault(fault => fault.Code == ConfigurationFaults.LoadFailed.Code);
        if (last.HasStartError || reload is null) return last;
        return new Goodbye(last) { StartError = FaultMessages.Read(reload)["error"] };
    }

    private static Fault Split(string text, FaultLevel level)
    {
        foreach (var part in Reassurances) text = text.Replace(Separator + part, "", StringComparison.Ordinal);
        var parts = text.Split(Separator, 2);
        var remedy = parts.ElementAtOrDefault(1)
            ?? Array.Find(Remedies, one => text.Contains(one[0], StringComparison.Ordinal))?[1] ?? DefaultRemedy;
        // Only a warning: older nodes report a removed file until the next scan of its folder.
        if (parts[0].EndsWith("there is no such file", StringComparison.Ordinal)) level = FaultLevel.Warning;
        return ComponentFaults.Unclassified.Create().With("cause", parts[0]).With("remedy", remedy) with
        {
            Level = level,
        };
    }

    /// <param name="text">A text of the form <c>id: message</c>.</param>
    private static FaultState ReadText(string text, FaultLevel level, IReadOnlyList<long> since, int index)
    {
        var parts = text.Split(": ", 2);
        return new FaultState
        {
            Code = ComponentFaults.Unclassified.Code,
            Component = parts.Length > 1 ? parts[0] : "",
            Level = (int)level,
            SinceMs = since.ElementAtOrDefault(index),
            Facts = { ["cause"] = parts[^1] },
        };
    }
}

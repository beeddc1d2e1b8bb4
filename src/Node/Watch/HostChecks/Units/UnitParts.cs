using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>Judges a unit that is <c>active (exited)</c> with the units that are <c>PartOf</c> it. Debian's
/// postgresql.service only runs /bin/true, and its clusters are such parts.</summary>
internal sealed class UnitParts(
    List<InstancePart> units, Dictionary<string, UnitFacts> statuses, Dictionary<string, UnitSetup> setups)
{
    private readonly HashSet<string> _judged = [];

    private readonly ILookup<string, InstancePart> _parts = units
        .SelectMany(unit => setups.GetValueOrDefault(unit.Name)?.PartOf ?? [], (unit, whole) => (unit, whole))
        .ToLookup(pair => pair.whole, pair => pair.unit);

    public void AddToWholes() => units.ForEach(AddParts);

    private static CheckResult GetResult(InstancePart unit) => ServiceJudge.Judge(unit.Condition).Check;

    private void AddParts(InstancePart whole)
    {
        var isExited = statuses.GetValueOrDefault(whole.Name)?.State == UnitState.Exited;
        if (!isExited || whole.Condition != ServiceCondition.Up || !_judged.Add(whole.Name)) return;
        foreach (var part in _parts[whole.Name]) AddParts(part);
        var parts = _parts[whole.Name]
            .Where(part => GetResult(part) != CheckResult.Stopped || IsServerOf(whole, part)).ToList();
        var worst = parts.MaxBy(GetResult);
        if (worst is null) return;

        whole.Condition = GetResult(worst) switch
        {
            CheckResult.Up or CheckResult.Finished => ServiceCondition.Up,
            CheckResult.Stopped when parts.Exists(part => GetResult(part) == CheckResult.Up) => ServiceCondition.Up,
            CheckResult.Stopped => ServiceCondition.Stopped,
            CheckResult.Pending => ServiceCondition.Starting,
            CheckResult.Unknown => ServiceCondition.Unknown,
            _ => ServiceCondition.PartDown,
        };
        if (whole.Condition == ServiceCondition.Up) return;
        var state = worst.Condition switch
        {
            ServiceCondition.RecentlyCrashed => "has just crashed",
            ServiceCondition.Failed => "has failed",
            _ => $"is {worst.State}",
        };
        whole.Cause = $"its part {worst.Name} {state}: {worst.Cause}".TrimEnd(':', ' ');
        whole.Remedy = worst.Remedy;
    }

    /// <summary>Whether a part is a server that the whole unit starts, so that its stop counts. fail2ban, for example,
    /// is <c>PartOf</c> the firewall only to restart with it, and does not count.</summary>
    private bool IsServerOf(InstancePart whole, InstancePart part)
    {
        var setup = setups[part.Name];
        var template = $"{whole.Name[..^UnitNames.ServiceSuffix.Length]}@";
        return !setup.IsJob
            && (setup.StartedBy.Contains(whole.Name) || part.Name.StartsWith(template, StringComparison.Ordinal));
    }
}

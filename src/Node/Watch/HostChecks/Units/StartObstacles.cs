using Weir.Node.Watch.HostChecks.Model;

namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>Finds out why systemd has not tried to start an enabled unit in this boot. systemd keeps no record of that,
/// so the reason is inferred from related units.</summary>
/// <param name="readAsync">Returns the properties of a unit, or null.</param>
internal sealed class StartObstacles(UnitProperties unit, Func<string, Task<UnitProperties?>> readAsync)
{
    /// <summary>The limit on units read to follow one kind of dependency.</summary>
    public const int RequirementsMax = 32;

    /// <summary>The limit on units read to find an ordering cycle.</summary>
    private const int SuccessorsMax = 128;

    /// <summary>Whether systemd has tried to start a unit that wants this one. A unit can be enabled for a target that
    /// is not part of a boot, such as <c>suspend.target</c>.</summary>
    public Task<bool> IsWantedAsync() => WasAnyTriedAsync(unit.Dependents);

    public async Task<UnitSnapshot> ExplainAsync(UnitSnapshot snapshot)
    {
        if (!await IsWantedAsync()) return snapshot;
        if (await HasFailedRequirementAsync(unit, [])) return snapshot with { IsBlocked = true };
        // A conflicting unit was started instead, as when a display manager replaces a getty.
        if (await WasAnyTriedAsync(unit.Rivals)) return snapshot;
        var cycle = await FindCycleAsync(snapshot.Name);
        var reason = cycle is null ? "although it is enabled and ran before" : $"because of an ordering cycle: {cycle}";
        return snapshot with { Omission = CauseText.Shorten($"systemd did not start it at boot, {reason}") };
    }

    private async Task<bool> WasAnyTriedAsync(IEnumerable<string> names)
    {
        foreach (var name in names.Take(RequirementsMax))
        {
            var other = await readAsync(name);
            if (other?.IsUntried == false) return true;
        }

        return false;
    }

    private async Task<bool> HasFailedRequirementAsync(UnitProperties dependent, HashSet<string> visited)
    {
        foreach (var name in dependent.Requirements)
        {
            if (visited.Count >= RequirementsMax || !visited.Add(name)) continue;
            var required = await readAsync(name);
            if (required?.State == UnitState.Failed) return true;
            if (required?.IsUntried != true) continue;
            // Treat a device unit that never became active as failed. A missing device does not get the state "failed",
            // because only the job that waits for it times out.
            if (name.EndsWith(".device", StringComparison.Ordinal)) return true;
            if (await HasFailedRequirementAsync(required, visited)) return true;
        }

        return false;
    }

    /// <summary>Describes an ordering cycle that includes the unit, or returns null. systemd breaks such a cycle by not
    /// starting one of its units.</summary>
    private async Task<string?> FindCycleAsync(string name)
    {
        var pending = new Queue<(UnitProperties Unit, string Path)>([(unit, name)]);
        var visited = new HashSet<string>();
        while (pending.TryDequeue(out var earlier))
        {
            if (earlier.Unit.Successors.Contains(name)) return $"{name} after {earlier.Path}";
            foreach (var next in earlier.Unit.Successors)
            {
                if (visited.Count >= SuccessorsMax || !visited.Add(next)) continue;
                var later = await readAsync(next);
                if (later is not null) pending.Enqueue((later, $"{next} after {earlier.Path}"));
            }
        }

        return null;
    }
}

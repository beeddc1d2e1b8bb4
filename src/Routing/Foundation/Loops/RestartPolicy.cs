namespace Weir.Routing.Foundation.Loops;

/// <summary>How often and how fast an actor is restarted after faults.</summary>
/// <param name="FaultsMax">Faults in a row before the actor gives up; <see cref="int.MaxValue"/>: never.</param>
/// <param name="DelayMin">Wait before the first restart. It doubles with each fault in a row.</param>
/// <param name="DelayMax">Longest wait.</param>
/// <param name="HealthyAfter">After a run of this length, faults are counted from 1 again.</param>
public sealed record RestartPolicy(int FaultsMax, TimeSpan DelayMin, TimeSpan DelayMax, TimeSpan HealthyAfter)
{
    /// <summary>The policy for sources, which never give up, because a log that cannot be read now may be readable
    /// later.</summary>
    public static RestartPolicy Forever { get; } =
        new(int.MaxValue, TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(30), TimeSpan.FromMinutes(1));

    /// <param name="faults">The number of consecutive faults, starting at 1.</param>
    public TimeSpan Delay(int faults) => new Backoff(DelayMin, DelayMax).Delay(faults);
}

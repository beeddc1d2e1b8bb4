namespace Weir.Routing.Foundation.Ports;

/// <summary>A loop, its place in the tree of actors, and how it is restarted after faults.</summary>
/// <param name="Parents">The names of the actors above the loop, from the top, without the root actor.</param>
/// <param name="RunAsync">One run, until it ends or faults.</param>
/// <param name="Faulted">Called for each fault, with the number of faults in a row.</param>
/// <param name="FaultsMax">The most consecutive faults that are followed by a restart; <see cref="int.MaxValue"/> for
/// no limit.</param>
/// <param name="DelayMin">Wait before the first restart. It doubles with each fault in a row.</param>
/// <param name="HealthyAfter">After a run of this length, faults are counted from 1 again.</param>
public sealed record SupervisedLoop(
    IReadOnlyList<string> Parents, string Name, Func<CancellationToken, Task> RunAsync, Action<int, Exception> Faulted,
    int FaultsMax, TimeSpan DelayMin, TimeSpan DelayMax, TimeSpan HealthyAfter);

/// <summary>Runs loops and restarts them after faults. A node implements this with Akka.NET.</summary>
/// <seealso href="docs/decisions/0033-actor-tree.md"/>
public interface ISupervision
{
    /// <summary>Returns when the loop does. It runs at least once, and two of its runs never overlap.</summary>
    /// <param name="cancel">Passed to the loop. An exception that the loop throws after cancellation does not count as
    /// a fault.</param>
    /// <exception cref="Exception">The last fault, when no restart is left.</exception>
    Task RunAsync(SupervisedLoop supervised, CancellationToken cancel);
}

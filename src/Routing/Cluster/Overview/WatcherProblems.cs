using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Finds Kubernetes clusters whose workloads no node watches any more.</summary>
internal sealed class WatcherProblems : IProblemKind
{
    private static readonly TimeSpan ShownAfterDeath = TimeSpan.FromMinutes(1);

    /// <summary>The delay before a notification. Kubernetes replaces the pods of a dead node after about six
    /// minutes.</summary>
    private static readonly TimeSpan SentAfter = TimeSpan.FromMinutes(10);

    /// <summary>After a watcher's clean stop, the problem appears later and expires after a day, because the cause can
    /// be a drain or a deliberate removal.</summary>
    private static readonly TimeSpan ShownAfterGoodbye = TimeSpan.FromMinutes(15), GoodbyeLife = TimeSpan.FromDays(1);

    public static bool IsExpected(LostWatcher watcher, DateTimeOffset now) =>
        watcher.HasDied || now - watcher.LastSeen < ShownAfterGoodbye + GoodbyeLife;

    public IEnumerable<Problem> Find(ClusterFacts facts) =>
        from watcher in facts.LostWatchers
        where IsExpected(watcher, facts.Now)
        where facts.Now - watcher.LastSeen >= (watcher.HasDied ? ShownAfterDeath : ShownAfterGoodbye)
        let fault = KubernetesFaults.WatcherMissing.Create().With("id", watcher.Id).With("has_died", watcher.HasDied)
        select Problem.Create(fault, watcher.Name, "workloads", $"nodes/{watcher.Id}", watcher.LastSeen) with
        {
            QuietUntil = watcher.LastSeen + SentAfter,
        };

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        $"no node watches the workloads of {Amount.Of(found.Count, "Kubernetes cluster")}";
}

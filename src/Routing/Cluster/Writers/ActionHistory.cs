using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Records what operators have changed, and when. Entries are decisions, so every writer stores them.
/// Thread-safe.</summary>
internal sealed class ActionHistory(KnownWriter self, Decisions decisions)
{
    /// <summary>The maximum number of entries per writer. A new entry replaces the writer's oldest.</summary>
    public const int EntriesMax = 1000;

    public const int TargetLengthMax = 300;

    private readonly Lock _gate = new();

    /// <summary>The entries of all writers, oldest first.</summary>
    public List<ClusterDecision> All =>
        [.. decisions.All.Where(one => one.Action is not null).OrderBy(one => one.AtMs)];

    /// <param name="actor">The name of a token; "" for the writer's own admin endpoint.</param>
    public void Add(string actor, string action, string target)
    {
        lock (_gate)
        {
            var oldest = Enumerable.Range(0, EntriesMax)
                .MinBy(place => decisions.Find($"action/{self.Id}/{place}")?.AtMs ?? 0);
            decisions.Decide(new ClusterDecision
            {
                Action = new OperatorAction
                {
                    WriterId = self.Id, Place = (uint)oldest, WriterName = self.Name, Actor = actor, Action = action,
                    Target = target[..Math.Min(target.Length, TargetLengthMax)],
                },
            });
        }
    }
}

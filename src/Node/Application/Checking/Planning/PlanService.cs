using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Application.Checking.Planning;

/// <summary>Evaluates a candidate configuration at a writer's request. A node answers requests one at a time and within
/// seconds, so the first request starts the plan, and later requests poll for its result.</summary>
/// <param name="findRejection">Checks the host's opt-in and the text's signature. Returns the reason for a rejection,
/// or null.</param>
/// <param name="stop">Cancelled when the node stops.</param>
internal sealed class PlanService(
    HostPlanner planner, Func<string, string?> findRejection, Func<ConfigurationReader> createReader,
    CancellationToken stop) : INodeService
{
    /// <summary>The most plans that are kept, including results that no writer has fetched. At the limit, the oldest
    /// finished plan is evicted.</summary>
    private const int KeptMax = 2 * PlanLimits.ConcurrentMax;

    private readonly OrderedDictionary<long, Task<HostPlan>> _plans = [];

    /// <returns>A <see cref="HostPlan"/>, or an empty answer while it is in progress.</returns>
    public ValueTask<NodeAnswer> AnswerAsync(Request request, CancellationToken cancel)
    {
        var wanted = request.PlanConfiguration;
        var result = wanted.File.Length > 0 ? Start(wanted) : TakeResult(wanted.Plan);
        return ValueTask.FromResult(new NodeAnswer("", result is null ? null : JsonText.ToBytes(result)));
    }

    private HostPlan? Start(PlanConfiguration wanted)
    {
        // Check the opt-in and signature before parsing, because loading a configuration reads modules and variables.
        if (findRejection(wanted.Text) is { } rejection) return new() { Errors = [$"{wanted.File}: {rejection}"] };
        if (_plans.Count >= KeptMax && !_plans.Remove(_plans.FirstOrDefault(plan => plan.Value.IsCompleted).Key))
            return HostPlan.Busy;
        var sample = new SampleTimes(Limit(wanted.SampleMs), Limit(wanted.SampleMs > 0 ? wanted.SampleMsMax : 0));
        var file = new SourceFile(wanted.File, wanted.Text);
        _plans[wanted.Plan] = Task.Run(() => planner.PlanAsync(createReader().Read([file]), sample, stop), stop);
        return null;

        static TimeSpan Limit(int milliseconds) =>
            TimeSpan.FromMilliseconds(Math.Clamp(milliseconds, 0, PlanLimits.SampleSecondsMax * 1000));
    }

    private HostPlan? TakeResult(long id)
    {
        if (!_plans.TryGetValue(id, out var plan)) return new() { Failure = "the host restarted; try again" };
        if (!plan.IsCompleted) return null;
        _plans.Remove(id);
        return HostPlanner.GetResult(plan);
    }
}

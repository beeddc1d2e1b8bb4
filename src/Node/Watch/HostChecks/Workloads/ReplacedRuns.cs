using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>Counts the runs of a CronJob that were failing when the next one replaced them. Such a Job is deleted
/// before it gets the condition Failed.</summary>
internal sealed class ReplacedRuns
{
    private const int RunsMin = 3;

    private ObjectKey? _run;

    /// <summary>Why the current run is failing; null if it is not.</summary>
    private string? _failure;

    private int _count;

    /// <summary>The trouble, once enough failing runs in a row were replaced. Null before that, and again after a run
    /// has ended by itself.</summary>
    public Trouble? Trouble { get; private set; }

    /// <summary>Resets the count, because a run has succeeded, or has failed and so has its own finding.</summary>
    public void NoteEnd()
    {
        _run = null;
        _failure = null;
        _count = 0;
        Trouble = null;
    }

    public void Review(Workload workload, long now)
    {
        if (_run is not null && !workload.Children.Exists(child => child.Key == _run)) NoteReplaced(now);
        var job = workload.Children.Where(child => child.IsActiveJob).MaxBy(child => child.CreatedAt);
        if (job?.Key != _run) _failure = null;
        _run = job?.Key;
        if (job is null) return;
        // Keep the known failure if the Job has no pods left. They can be deleted before the watch reports that the Job
        // was replaced.
        var pods = workload.Pods.FindAll(pod => pod.Owner == job.Key && pod.Phase != PodPhase.Terminating);
        if (pods.Count > 0) _failure = pods.Select(pod => FindFailure(pod, workload)).LastOrDefault(Exists);
        else _failure ??= workload.Warnings.Find(warning => warning.IsAbout(job.Key, job.Uid))?.Message;
        if (job.HasFailedAttempt) _failure ??= "a pod has failed";

        static bool Exists(string? failure) => failure is not null;
    }

    private static string? FindFailure(PodFacts pod, Workload workload)
    {
        var crashed = pod.Containers.LastOrDefault(container => container.Crashes.Count > 0);
        if (crashed is not null) return PodTrouble.DescribeExit(crashed, crashed.Crashes[^1]);
        var isWaiting = pod.Phase == PodPhase.Pending && !pod.Containers.Any(container => container.IsRunning);
        return isWaiting ? $"its pod has not started{PodTrouble.Quote(pod, workload.Warnings)}" : null;
    }

    private void NoteReplaced(long now)
    {
        _count = _failure is null ? 0 : _count + 1;
        var cause = $"its runs keep failing until the next one replaces them: {_failure}";
        Trouble = _count < RunsMin ? null : new Trouble(ServiceCondition.RolloutOverdue, Trouble?.Since ?? now, cause);
    }
}

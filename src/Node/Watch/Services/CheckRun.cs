using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Services;

/// <summary>Runs and prints <c>weir services --check</c>.</summary>
internal static class CheckRun
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(2);

    /// <summary>Polls the list of services until the time is up, or until a container has failed for good, for example
    /// by crashing or failing to start. Other trouble, such as a failed health check, may still clear up.</summary>
    /// <returns>The last list of services that the node returned.</returns>
    public static async Task<ServiceList> WatchAsync(
        Func<Task<ServiceList>> ask, bool isNamed, TimeSpan duration, TimeProvider time, CancellationToken cancel)
    {
        var end = new Deadline(time, duration);
        while (end.Left > TimeSpan.Zero)
        {
            try
            {
                var list = await ask();
                if (ServiceCheck.Decide(list, isNamed).Failures.Exists(IsFinal)) return list;
            }
            catch (Exception away) when (away is HttpRequestException or AdminRefusalException { IsTemporary: true })
            {
                // Ignore the error, because the deploy that is being checked may restart Weir too. If the failure
                // persists, the final request reports it.
            }

            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(end.Left.Ticks, 0, AskEvery.Ticks)), time, cancel);
        }

        return await ask();
    }

    public static void Print(ServiceCheck check, Screen screen)
    {
        foreach (var failure in check.Failures) screen.WriteWrapped(Describe(failure), Tone.Bad);
        foreach (var doubt in check.Doubts) screen.WriteWrapped(Describe(doubt), Tone.Warning);
        if (check.ExitCode == ExitCodes.Done && check.Running == 0)
        {
            foreach (var ended in check.Finished.Take(ServiceLimits.NamesMax)) screen.WriteWrapped(Describe(ended));
        }

        screen.WriteWrapped(Conclude(check, screen));
        if (check.ExitCode != ExitCodes.Done || check.Stopped.Count == 0) return;
        var stopped = check.Stopped.Select(known => known.Container.Name).Distinct().Take(ServiceLimits.NamesMax);
        screen.WriteWrapped($"Stopped on purpose: {string.Join(", ", stopped)}");
    }

    private static string Conclude(ServiceCheck check, Screen screen)
    {
        var noun = check.Platform switch
        {
            PlatformKind.Systemd => "unit",
            PlatformKind.Kubernetes => "workload",
            _ => "container",
        };
        if (check.ExitCode == ExitCodes.Done && check.Running == 0)
        {
            var ended = Amount.Of(check.Finished.Count, $"{noun} has", $"{noun}s have");
            return $"Nothing is running: {ended} finished, which passes the check.";
        }

        if (check.ExitCode == ExitCodes.Done)
            return $"OK: {Amount.Of(check.Running, $"{noun} is", $"{noun}s are")} up.";
        if (check.Failures.Count > 0)
            return $"See {screen.Suggest("weir services", check.Failures[0].Service.GetTitle())}.";
        if (check.Judged == 0 && check.HasUnits)
            return "Cannot tell: there is no container or workload to check, and a unit counts only if you name it.";
        if (check.Judged == 0)
        {
            return "Cannot tell: there is no container, unit or workload to check, or the token is limited to "
                + "tenants.";
        }

        var isStarting = check.Doubts.Exists(doubt => doubt.Container.Judge().Check == CheckResult.Pending);
        return isStarting ? "Cannot tell yet. A longer --wait gives containers time to start." : "Cannot tell.";
    }

    private static bool IsFinal(Objection failure) => failure.Container.Judge().Check == CheckResult.Failed;

    /// <summary>Describes a Kubernetes workload. It has no host, and its platform supplies the text of the
    /// cause.</summary>
    private static string DescribeWorkload(Objection objection)
    {
        var workload = objection.Container;
        var text = workload.Judge().Condition switch
        {
            ServiceCondition.Crashed => "has crashed",
            ServiceCondition.OldPodsCrashing => "still has crashing pods of an earlier version",
            ServiceCondition.Failed => "has failed",
            ServiceCondition.Finished when workload.WorkloadKind == "CronJob" => "has finished its last run",
            ServiceCondition.Finished => "has finished",
            ServiceCondition.Starting or ServiceCondition.Created => "is not ready yet",
            ServiceCondition.Stopped => "is scaled to zero or suspended",
            ServiceCondition.Unknown => "cannot be checked",
            _ => $"is {workload.Condition}",
        };
        var cause = string.IsNullOrEmpty(workload.Cause) ? "" : $": {workload.Cause}";
        return $"{objection.Service.GetTitle()} {text}{cause}";
    }

    private static string Describe(Objection objection)
    {
        if (objection.IsOn(PlatformKind.Kubernetes)) return DescribeWorkload(objection);
        var container = objection.Container;
        var age = container.ExitAgeSeconds is { } seconds ? $" {Readable.Duration(Math.Max(1, seconds))} ago" : "";
        var cause = string.IsNullOrEmpty(container.Cause) ? "" : $": {container.Cause}";
        var text = container.Judge().Condition switch
        {
            ServiceCondition.Crashed when container.ExitReason == "out_of_memory" => $"ran out of memory{age}",
            ServiceCondition.Crashed when objection.IsUnit && container.ExitCode.Length == 0 => $"crashed{age}",
            ServiceCondition.Crashed => $"crashed{age} with exit code {container.ExitCode}",
            ServiceCondition.FailedToStart => $"failed to start: {container.StartError}",
            ServiceCondition.NotBack => "has not come back after a restart of the host or the engine",
            ServiceCondition.Ended when objection.IsUnit => "has ended by itself, and systemd does not restart it",
            ServiceCondition.Ended => $"ended by itself{age} with exit code 0, although it is a server",
            ServiceCondition.Finished when container.ExitCode.Length == 0 => $"finished{age}",
            ServiceCondition.Finished => $"finished{age} with exit code {container.ExitCode}",
            ServiceCondition.Removed => $"was removed without a planned stop or a success. {container.Remedy}",
            ServiceCondition.Created => "is created, and has not started",
            ServiceCondition.Starting => $"is still starting{cause}",
            ServiceCondition.Unknown when objection.IsUnit && cause.Length > 0 => $"may not be working{cause}",
            ServiceCondition.Unknown when objection.IsUnit => "is being stopped or restarted",
            ServiceCondition.Unknown when container.ExitCode.Length == 0 => $"has the state {container.State}",
            ServiceCondition.Unknown =>
                $"has exited with code {container.ExitCode}, and Weir has not seen why: start it, or remove it",
            ServiceCondition.Failed => $"has failed: {container.Cause}",
            _ when string.IsNullOrEmpty(container.Condition) => "cannot be checked, because its node reports no state",
            _ => $"is {container.Condition}{cause}",
        };
        return $"{objection.Service.GetId()}: {container.Name} on {container.Host} {text}";
    }
}

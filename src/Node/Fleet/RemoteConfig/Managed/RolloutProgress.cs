using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Managed;

/// <summary>Prints the progress of a rollout. The rollout does not depend on this command.</summary>
internal sealed class RolloutProgress(AdminClient client, TimeProvider time)
{
    private const int ListedMax = 20;

    private static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(1);

    /// <summary>How long the command retries an unreachable node. Also how long it waits, after the rollout has ended,
    /// for the remaining hosts to apply the resulting revision.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private Screen Screen => client.Screen;

    private string Continues => $"the rollout continues; see {Screen.Suggest("weir config status")}";

    public static string DescribeOutcome(RolloutEntry rollout) =>
        rollout.State == RolloutEntry.RolledBack
            ? $"rolled back: {rollout.Reason}{(rollout.Code.Length > 0 ? $" [{rollout.Code}]" : "")}"
        : rollout is { IsPaused: true, Pauses: [.., var last] } ? Describe(last) : rollout.State;

    private static string Describe(PauseEntry pause) => pause.Author.Length == 0 ? "paused after the canary"
        : $"{(pause.IsPaused ? "paused" : "resumed")} by {pause.Author}";

    /// <summary>Waits until the rollout has ended and the reachable hosts run its result, or until it pauses after
    /// its canary.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> FollowAsync(RolloutEntry started, CancellationToken cancel)
    {
        if (started.State == RolloutEntry.Running) PrintRollout(started);
        var (began, runningAt, printed) = (time.GetTimestamp(), time.GetTimestamp(), "");
        try
        {
            while (true)
            {
                var (status, rollout) = await PollAsync(started, cancel);
                if (rollout is { IsPaused: true, Pauses: [.., { Author: "" } pause] }
                    && started.Pauses?.Contains(pause) != true) // ignore a pause that was already resumed
                    return Finish(started, rollout, status);
                if (rollout.State == RolloutEntry.Running) runningAt = time.GetTimestamp();
                else if (!status.Counts.Keys.Any(state => state is HostRevision.Pending or HostRevision.Trial)
                    || rollout != status.Rollout || time.GetElapsedTime(runningAt) > Patience)
                    return Finish(started, rollout, status);

                var counts = (rollout.State == RolloutEntry.RolledBack ? "rolling back: " : "")
                    + (rollout.IsPaused ? $"{DescribeOutcome(rollout)}: " : "") + FormatCounts(status);
                if (counts != printed)
                    client.Output.WriteLine($"{time.GetElapsedTime(began).TotalSeconds,5:0} s  {printed = counts}");
                await Task.Delay(PollEvery, time, cancel);
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            client.Errors.WriteLine($"weir: {Continues}, or cancel it with {Screen.Suggest("weir config rollback")}");
            return ExitCodes.Undecided;
        }
        catch (TimeoutException unreachable)
        {
            client.Errors.WriteLine($"weir: the outcome is unknown: {unreachable.Message}; {Continues}");
            return ExitCodes.Undecided;
        }
    }

    public void Print(ConfigStatus status)
    {
        var table = new TextTable("host", "state", new Column("revision") { IsWhole = true }, "file", "detail");
        foreach (var host in status.Hosts)
        {
            var state = host is { State: "offline", Status.Length: > 0 } ? host.Status : host.State;
            table.Add(host.Name, IsLeftOut(host.State) ? new Cell(state, Tone.Bad) : state,
                Revision.Shorten(host.Revision), host.File, host.Detail);
        }

        if (status.Hosts.Count > 0) table.Print(client.Screen);
        foreach (var host in status.Hosts.Where(one => one.Remedy.Length > 0).DistinctBy(one => one.Remedy))
        {
            var remedy = Screen.CompleteRemedy(host.Remedy, host.Commands);
            Screen.WriteLine($"{host.Name}: {host.Detail}; {remedy} [{host.Code}]");
        }

        if (status.HostsWithEarlierLines > 0)
        {
            Screen.WriteLine("Lines from before the rollout still wait on "
                + $"{Amount.Of(status.HostsWithEarlierLines, "host")}. They are delivered as the earlier configuration "
                + $"processed them; see {Screen.Suggest("weir lanes")}.");
        }

        client.Output.WriteLine(FormatCounts(status));
        var plan = Screen.Suggest("weir config plan FOLDER");
        if (status.Rollout is { } rollout) PrintRollout(rollout);
        else Screen.WriteLine($"No revision has been applied yet. Start with {plan}.");
    }

    public void PrintRollout(RolloutEntry rollout)
    {
        if (rollout.UntriedFiles is [_, ..] untried)
        {
            Screen.WriteLine($"No canary has tried {string.Join(", ", untried)}. "
                + "After the pause, each file goes to a canary of its own first.");
        }

        var paused = RolloutFaults.Paused.Create().RemedyParts;
        Screen.WriteLine(
            $"Rollout {rollout.Number} ({Revision.Shorten(rollout.PreviousRevision)} -> "
            + $"{Revision.Shorten(rollout.Revision)}): {DescribeOutcome(rollout)}"
            + (rollout.IsPaused ? $"; {Screen.CompleteRemedy(paused.Render(), paused.Commands)}" : ""));
    }

    private static bool IsLeftOut(string state) => state is HostRevision.Failed or HostRevision.Declined;

    private static string FormatCounts(ConfigStatus status) => Amount.Of(status.Counts.Values.Sum(), "host")
        + (status.Counts.Count > 0 ? ": " : "") + string.Join(", ", status.Counts.Select(
            count => $"{count.Value} {(count.Key == HostRevision.Trial ? "on trial" : count.Key)}"));

    private int Finish(RolloutEntry started, RolloutEntry ended, ConfigStatus status)
    {
        Print(status with { Rollout = ended });
        if (ended.State == RolloutEntry.RolledBack && started.State != ended.State) return ExitCodes.Failed;
        return ended != status.Rollout ? ExitCodes.Done
            : status.Counts.Sum(count => IsLeftOut(count.Key) ? count.Value : 0) > ended.MaxFailures ? ExitCodes.Failed
            : status.Counts.ContainsKey(HostRevision.Pending) && !ended.IsPaused ? ExitCodes.Undecided : ExitCodes.Done;
    }

    /// <summary>Fetches the rollout's status. It retries, because writers may restart during a rollout.</summary>
    private async Task<(ConfigStatus, RolloutEntry)> PollAsync(RolloutEntry started, CancellationToken cancel)
    {
        var problem = "the writer does not know this rollout";
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < Patience;)
        {
            try
            {
                var status = await client.GetAsync<ConfigStatus>($"{ConfigStatus.Path}?limit={ListedMax}", cancel);
                var rollout = status.Rollout?.Time == started.Time ? status.Rollout
                    : (await client.GetAsync<List<RolloutEntry>>($"{ConfigStatus.Path}/history", cancel))
                        .Find(one => one.Time == started.Time);
                if (rollout is not null) return (status, rollout);
            }
            catch (Exception failure) when (failure is HttpRequestException or AdminRefusalException
                || (failure is TaskCanceledException && !cancel.IsCancellationRequested))
            {
                problem = failure.Message;
            }

            await Task.Delay(PollEvery, time, cancel);
        }

        throw new TimeoutException(problem);
    }
}

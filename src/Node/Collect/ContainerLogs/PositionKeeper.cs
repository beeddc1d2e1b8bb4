using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>Maintains the stored positions that no tail uses. It reports logs that disappeared while Weir was stopped,
/// and limits the number of positions of removed containers. It has its own loop, so that it never delays a
/// tail.</summary>
/// <remarks>A position outlives its container. An engine that was started on the wrong data folder lists none of its
/// containers, and their logs would otherwise be delivered again once that is corrected.</remarks>
/// <param name="missingMin">The minimum number of positions of missing containers that are kept. Only tests change
/// it.</param>
internal sealed class PositionKeeper(LogContext context, int missingMin = PositionLimit.MissingMin)
{
    /// <summary>The key of the position that records when this component first ran. No container has this id.</summary>
    public const string WatchedSinceKey = "watched-since";

    /// <summary>The key of the position which records that a component with <c>optional = true</c> has found the
    /// engine's socket.</summary>
    public const string EngineSeenKey = "engine-seen";

    /// <summary>The prefix of the position keys that are used for container events.</summary>
    public const string EventsKey = "events";

    /// <summary>The delay of the first check. By then, discovery has usually reported the containers that still
    /// exist.</summary>
    private static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromHours(1);

    private readonly PositionLimit _limit = new(context.Host.Id, context.Positions, missingMin);
    private volatile HashSet<string> _followed = [];
    private volatile int _followedMax;
    private bool _hasChecked;

    /// <summary>Returns when the component first ran. Container runs that ended earlier are not read. Later runs are
    /// read, even if Weir was stopped at the time.</summary>
    public static async Task<DateTimeOffset> ReadWatchedSinceAsync(
        IComponentHost host, ISourcePositions positions, CancellationToken cancel)
    {
        var source = new SourceKey(host.Id, WatchedSinceKey);
        var position = await positions.ResumeAsync(source, cancel);
        if (position is null)
        {
            position = new SourcePosition(source, UnixNanoseconds.Of(host.Time.GetUtcNow()), "");
            positions.Begin(position).Release();
        }

        return UnixNanoseconds.ToTime(position.Offset);
    }

    /// <summary>Records which containers have a tail. The loop that starts the tails calls it.</summary>
    public void NoteFollowed(IEnumerable<string> ids)
    {
        _followed = ids.ToHashSet(StringComparer.Ordinal);
        _followedMax = Math.Max(_followedMax, _followed.Count);
    }

    public Task RunAsync(CancellationToken cancel) => context.Host.Supervisor
        .CreateChild("positions", "loop", $"{context.Host.Id}/positions")
        .RunAsync(RunOnceAsync, RestartPolicy.Forever, cancel);

    /// <returns>False if the server did not respond. No container is considered gone then.</returns>
    public async Task<bool> TryCheckAsync(CancellationToken cancel)
    {
        try
        {
            await CloseUnfollowedAsync(cancel);
            await PruneAsync(cancel);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private async Task RunOnceAsync(CancellationToken cancel)
    {
        for (var delay = FirstDelay; ; delay = await TryCheckAsync(cancel) ? CheckInterval : RetryDelay)
            await Task.Delay(delay, context.Host.Time, cancel);
    }

    private async Task CloseUnfollowedAsync(CancellationToken cancel)
    {
        foreach (var (id, name) in context.Logs.List())
        {
            if (_followed.Contains(id)) continue;
            var isGone = await context.IsGoneAsync(id, name, cancel);
            // A removed container that ran Weir counts as read to its end, because Weir can never read its own shutdown
            // messages. Lines that were known to be unread are still a loss.
            var wasWeir = isGone && await context.WasWeirAsync(name, cancel);
            if (_followed.Contains(id)) continue;
            if (isGone) await context.Logs.CloseGoneAsync(id, isReadToEnd: wasWeir, cancel);
            // The container exists but is not a target, so forget its log. Skip this at the first check, because
            // discovery may not have reported the container yet.
            else if (_hasChecked) context.Logs.Close(id);
        }

        _hasChecked = true;
    }

    private async Task PruneAsync(CancellationToken cancel)
    {
        _limit.NoteFollowed(_followedMax);
        var unused = context.Positions.List(context.Host.Id).Where(one => IsUnused(one.Source.Key)).ToList();
        var excess = _limit.CountExcess(unused.Count);
        if (excess == 0) return;
        foreach (var source in unused.OrderBy(position => position.Offset).Select(position => position.Source))
        {
            if (!await context.IsGoneAsync(source.Key, name: "", cancel) || !IsUnused(source.Key)) continue;
            context.Positions.Forget(source);
            if (--excess == 0) return;
        }
    }

    private bool IsUnused(string key) => !_followed.Contains(key) && key is not (WatchedSinceKey or EngineSeenKey)
        && !key.StartsWith(EventsKey, StringComparison.Ordinal)
        && !key.StartsWith(OpenLogs.Prefix, StringComparison.Ordinal);
}

using System.Threading.Channels;
using Docker.DotNet.Models;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Collect.Docker;

/// <summary>An engine event that concerns a container.</summary>
/// <param name="Id">The container's id, or <see cref="EngineEventFeed.All"/> if any container may have changed.</param>
/// <param name="Action">The engine's name for the event, such as create, start or die. It is "" for
/// <see cref="EngineEventFeed.All"/>.</param>
public readonly record struct ContainerChange(string Id, string Action)
{
    /// <summary>Unix nanoseconds on the engine's clock.</summary>
    internal long Time { get; init; }
}

/// <summary>Follows an engine's events, and reconnects when the stream breaks.</summary>
/// <param name="followAsync">Reads one stream. It calls its argument when the stream is open.</param>
/// <param name="report">Called with null when the stream works, and with the error when it does not.</param>
internal sealed class EngineEventFeed(
    Func<Action, CancellationToken, Task> followAsync, Action<IOException?> report, TimeProvider time)
{
    /// <summary>The id which means that any container may have changed.</summary>
    public const string All = "";

    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(15));

    /// <summary>A stream that ends sooner has failed, although its status was 200.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(5);

    /// <summary>Creates a feed that writes each container change to a channel.</summary>
    /// <param name="changed">Also receives a change with the id <see cref="All"/> each time the stream opens.</param>
    public static EngineEventFeed CreateForChanges(
        DockerEngine engine, ChannelWriter<ContainerChange> changed, Action<IOException?> report, TimeProvider time)
    {
        return new((opened, cancel) => engine.FollowEventsAsync(opened + ChangeAll, TakeAsync, cancel), report, time);

        // A failed write is harmless: a full queue has so many changes that its reader lists all containers anyway.
        void ChangeAll() => changed.TryWrite(new ContainerChange(All, ""));

        ValueTask TakeAsync(Message change, CancellationToken cancel)
        {
            if (change.GetContainerId() is not { Length: > 0 } id) return ValueTask.CompletedTask;
            var at = change.TimeNano ?? UnixNanoseconds.Of(time.GetUtcNow());
            return changed.WriteAsync(new ContainerChange(id, change.Action) { Time = at }, cancel);
        }
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        for (var (failures, shortStreams) = (1, 0); ; failures++)
        {
            var (error, duration) = await ReadStreamAsync(isTrusted: shortStreams < 2, cancel);
            // Proxies routinely close idle streams, so report a failure only if the next attempt fails too.
            if (duration >= SettleTime) (failures, shortStreams) = (1, 0);
            else report(error);
            if (duration < SettleTime) shortStreams++;
            await Task.Delay(Retries.Delay(failures), time, cancel);
        }
    }

    /// <param name="isTrusted">If false, the stream counts as working only after it has been open for
    /// <see cref="SettleTime"/>.</param>
    /// <returns>Why the stream ended, and how long it was open. The duration is null if it never opened.</returns>
    private async Task<(IOException Error, TimeSpan? Duration)> ReadStreamAsync(
        bool isTrusted, CancellationToken cancel)
    {
        var never = Timeout.InfiniteTimeSpan;
        await using var settled = time.CreateTimer(_ => report(null), null, never, never);
        IOException error = new DockerException("Docker closed the event stream");
        long? openedAt = null;
        try
        {
            await followAsync(NoteOpened, cancel);
        }
        catch (IOException failure)
        {
            error = failure;
        }

        cancel.ThrowIfCancellationRequested();
        return (error, openedAt is { } at ? time.GetElapsedTime(at) : null);

        void NoteOpened()
        {
            openedAt = time.GetTimestamp();
            if (isTrusted) report(null);
            else settled.Change(SettleTime, never);
        }
    }
}

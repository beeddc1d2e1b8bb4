using System.Threading.Channels;
using Docker.DotNet.Models;
using Weir.Routing.Foundation.Actors;

namespace Weir.Node.Docker;

/// <summary>Something happened to a container.</summary>
/// <param name="Id"><see cref="EngineEventFeed.All"/>: perhaps to any.</param>
/// <param name="Action">As the engine names it: create, start, die, …; "" for all.</param>
public readonly record struct ContainerChange(string Id, string Action);

/// <summary>Follows an engine's events and tells which containers changed; comes back when the stream breaks.</summary>
/// <param name="changed">
/// Gets <see cref="All"/> whenever the stream was opened: anything may have changed before that.
/// </param>
/// <param name="report">Called with null when the stream was opened, with the fault when it broke.</param>
public sealed class EngineEventFeed(
    DockerEngine engine, ChannelWriter<ContainerChange> changed, Action<IOException?> report, TimeProvider time)
{
    /// <summary>Stands for every container.</summary>
    public const string All = "";

    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(15));

    private bool _opened;

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        for (var failures = 1; !cancel.IsCancellationRequested; failures++)
        {
            _opened = false;
            try
            {
                await engine.FollowEventsAsync(Opened, TakeAsync, cancel);
                report(new DockerException("Docker closed the event stream"));
            }
            catch (IOException fault)
            {
                report(fault);
            }

            if (_opened) failures = 1;
            await Task.Delay(Retries.Delay(failures), time, cancel);
        }
    }

    private ValueTask TakeAsync(Message change, CancellationToken cancel) =>
        change.GetContainerId() is { Length: > 0 } id
            ? changed.WriteAsync(new ContainerChange(id, change.Action), cancel)
            : ValueTask.CompletedTask;

    private void Opened()
    {
        _opened = true;
        report(null);
        // Not lost when the queue is full: the reader then has a burst of changes before it, and lists all for those.
        changed.TryWrite(new ContainerChange(All, ""));
    }
}

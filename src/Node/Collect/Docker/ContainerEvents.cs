using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Weir.Node.Collect.ContainerLogs;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.Collect.Docker;

/// <summary>Writes a line when a container exits, runs out of memory, restarts or changes health. It has its own event
/// stream and position, so that backpressure on events never delays the start of a tail.</summary>
/// <param name="report">Called with null when the event stream works, and with the error when it fails.</param>
/// <seealso href="docs/formats/docker-positions.md"/>
internal sealed class ContainerEvents(TailContext context, Action<IOException?> report)
{
    /// <summary>The key of the position.</summary>
    public const string Key = PositionKeeper.EventsKey;

    private const int QueuedMax = 4096;

    /// <summary>The most by which events arrive out of order. An event that is earlier still means that the clock was
    /// set back.</summary>
    private const long DisorderMax = UnixNanoseconds.PerSecond;

    /// <summary>How long an event waits for discovery to report its container. Right after the start, events may wait
    /// until <see cref="FirstTargetWait"/> has passed.</summary>
    private static readonly TimeSpan TargetWait = TimeSpan.FromSeconds(3), FirstTargetWait = TimeSpan.FromSeconds(10);

    private readonly SourceKey _source = new(context.Host.Id, Key);
    private volatile bool _isIdle;

    public EventTargets Targets { get; } = new(context);

    /// <summary>Whether all events received from the engine have been processed.</summary>
    public bool IsIdle => _isIdle;

    private TimeProvider Time => context.Host.Time;

    public Task RunAsync(CancellationToken cancel) => context.Host.Supervisor
        .CreateChild(Key, "stream", $"{_source.Component}/{Key}").RunAsync(RunOnceAsync, RestartPolicy.Forever, cancel);

    private async Task RunOnceAsync(CancellationToken cancel)
    {
        if (await context.Positions.ResumeAsync(_source, cancel) is not { } position)
        {
            position = new SourcePosition(_source, UnixNanoseconds.Of(Time.GetUtcNow()), "");
            context.Positions.Begin(position).Release();
        }

        var queue = Channel.CreateBounded<Queued>(QueuedMax);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task[] loops = [ReadAsync(position.Offset, queue, both.Token), WriteAsync(position.Context, queue, both.Token)];
        await Task.WhenAny(loops);
        await both.CancelAsync();
        await Task.WhenAll(loops);
    }

    private Task ReadAsync(long latest, ChannelWriter<Queued> queue, CancellationToken cancel)
    {
        var (resumed, startup) = (latest, new Deadline(Time, FirstTargetWait));
        return new EngineEventFeed(FollowAsync, report, Time).RunAsync(cancel);

        Task FollowAsync(Action opened, CancellationToken stop) =>
            new ClassifiedEvents(context.Engine, TakeAsync, Time).FollowAsync(resumed = latest, opened, stop);

        ValueTask TakeAsync(ClassifiedEvent one, CancellationToken stop)
        {
            var message = one.Message;
            if (message.TimeNano is not (long time and > 0)) return default;
            if (time <= resumed && time > resumed - DisorderMax) return default;
            if (time > latest || time <= latest - DisorderMax) latest = time;
            var lines = Describe(message, one.Verdict);
            if (lines.Length == 0) return default;
            var deadline = startup.Left > TargetWait ? startup : new Deadline(Time, TargetWait);
            return queue.WriteAsync(new Queued(
                message.GetContainerId(), message.Action, FindResult(message), lines, time, latest, deadline), stop);
        }
    }

    /// <param name="stored">The serialised <see cref="ContainerStates"/> from the stored position.</param>
    private async Task WriteAsync(string stored, ChannelReader<Queued> queue, CancellationToken cancel)
    {
        var states = new ContainerStates(stored);
        using var inlet = new FanOut(context.Receivers) { Source = context.Host };
        while (true)
        {
            _isIdle = queue.Count == 0;
            var one = await queue.ReadAsync(cancel);
            _isIdle = false;
            if (one.Action == "start" && !states.NoteStart(one.Id)) continue;
            if (one.Result is not null && !states.NoteHealth(one.Id, one.Result)) continue;
            if (await Targets.FindAsync(one.Id, one.Deadline, cancel) is not { } labels) continue;
            if (one.Action == "die") states.NoteExit(one.Id);
            var checkpoint = context.Positions.Begin(new SourcePosition(_source, one.Offset, states.ToString()));
            var batch = new LogBatch(one.Lines.Sum(line => line.Length), one.Lines.Length) { Checkpoint = checkpoint };
            foreach (var line in one.Lines) batch.Add(one.Time, labels, line, resume: one.Offset - 1);
            await inlet.SendAsync(batch, cancel);
            // Flush stages such as multiline: an event has no continuation.
            await inlet.ReleaseAsync(ending: true, cancel);
        }
    }

    /// <summary>Returns the result of a Podman health check, <c>healthy</c> or <c>unhealthy</c>. Podman reports every
    /// check, while Docker reports only changes.</summary>
    /// <returns>Null for other events, and for the state <c>starting</c>.</returns>
    private static string? FindResult(Message message) =>
        message is { Action: "health_status", Actor.Attributes: { } attributes }
            && attributes.TryGetValue(EventReader.HealthAttribute, out var result)
            && result is "healthy" or "unhealthy" ? result : null;

    /// <returns>The logfmt lines for the event. Empty unless it is an exit, an out-of-memory event, a start or a health
    /// status.</returns>
    private static byte[][] Describe(Message message, ExitVerdict verdict)
    {
        var container = $"container={Quote(message.FindAttribute("name") ?? message.GetContainerId())}";
        var line = message.Action?.Split(':', 2, StringSplitOptions.TrimEntries) switch
        {
            ["die"] => $"event=die {container} exit_code={Quote(message.GetExitCode())}{FormatField(verdict)}",
            ["oom"] => $"event=oom {container}",
            // Docker reports no "restart" for a restart policy, so a start after an exit counts as the restart.
            ["start"] => $"event=restart {container}",
            ["health_status", var health] => $"event=health_status {container} health={Quote(health)}",
            _ => FindResult(message) is { } result ? $"event=health_status {container} health={result}" : null,
        };
        if (line is null) return [];
        // Podman has no "oom" event, so derive that line from the oomKilled attribute of the exit.
        return message.Action == "die" && message.FindAttribute("oomKilled") == "true"
            ? [Encoding.UTF8.GetBytes($"event=oom {container}"), Encoding.UTF8.GetBytes(line)]
            : [Encoding.UTF8.GetBytes(line)];

        static string Quote(string value) =>
            value.All(one => char.IsAsciiLetterOrDigit(one) || one is '_' or '.' or '-')
                ? value : $"\"{JsonEncodedText.Encode(value)}\"";
    }

    private static string FormatField(ExitVerdict verdict) => verdict switch
    {
        ExitVerdict.Intended => " verdict=intended",
        ExitVerdict.Finished => "", // exit_code=0 is enough, and keeps the line's format stable
        ExitVerdict.OutOfMemory => " verdict=out_of_memory",
        _ => " verdict=crashed",
    };

    /// <param name="Offset">The position to store after this event.</param>
    private sealed record Queued(
        string Id, string Action, string? Result, byte[][] Lines, long Time, long Offset, Deadline Deadline);
}

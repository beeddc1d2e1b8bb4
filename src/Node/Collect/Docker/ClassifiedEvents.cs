using System.Threading.Channels;
using Weir.Protocol.Time;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.Collect.Docker;

/// <summary>Follows an engine's events, and classifies each container exit with an
/// <see cref="ExitClassifier"/>.</summary>
/// <param name="take">Receives each event in order. If it blocks, backpressure reaches the engine.</param>
internal sealed class ClassifiedEvents(
    DockerEngine engine, Func<ClassifiedEvent, CancellationToken, ValueTask> take, TimeProvider time)
{
    private const int QueuedMax = 256;

    /// <summary>How far before the position events are requested. The signal that explains an exit can precede the
    /// position, for example when Compose stops Weir too.</summary>
    private static readonly long LookBack = UnixNanoseconds.Of(ExitClassifier.StopWithin);

    /// <summary>Reads one stream to its end.</summary>
    /// <param name="since">Events up to this time, in Unix nanoseconds, were already processed.</param>
    /// <param name="opened">Called when the event stream is open.</param>
    public async Task FollowAsync(long since, Action opened, CancellationToken cancel)
    {
        var queue = Channel.CreateBounded<Message>(QueuedMax);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var reading = ReadAsync();
        try
        {
            await ClassifyAsync(queue, since, cancel);
            await reading;
        }
        finally
        {
            await stop.CancelAsync();
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task ReadAsync()
        {
            try
            {
                await engine.FollowEventsAsync(
                    opened, queue.Writer.WriteAsync, stop.Token, ExitClassifier.Actions, Math.Max(0, since - LookBack));
            }
            finally
            {
                queue.Writer.Complete();
            }
        }
    }

    private async Task ClassifyAsync(ChannelReader<Message> queue, long since, CancellationToken cancel)
    {
        var classifier = new ExitClassifier();
        var isRepeated = true;
        while (true)
        {
            var next = queue.WaitToReadAsync(cancel).AsTask();
            if (classifier.IsWaiting)
            {
                await ((Task)next).WaitAsync(ExitClassifier.SequelWithin, time, cancel)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!next.IsCompleted || !await next) await PassOnAsync(isSilent: true);
            }

            if (!await next || !queue.TryRead(out var message)) return;
            classifier.Add(message, classifier.NeedsSettings(message) ? await InspectAsync(message, cancel) : null);
            await PassOnAsync(isSilent: false);
        }

        async Task PassOnAsync(bool isSilent)
        {
            while (classifier.TakeNext(isSilent) is { } one)
            {
                // Skip the replayed events up to `since`. An event that is far earlier than the requested start is not
                // a replay: it is new, and the clock was set back. The limit is twice LookBack because Podman rounds
                // the requested time.
                isRepeated &= one.Message.TimeNano <= since && one.Message.TimeNano > since - 2 * LookBack;
                if (!isRepeated) await take(one, cancel);
            }
        }
    }

    private async Task<InspectedHostConfig?> InspectAsync(Message message, CancellationToken cancel)
    {
        try
        {
            return (await engine.InspectAsync(message.GetContainerId(), cancel))?.HostConfig;
        }
        catch (IOException)
        {
            return null; // classify the exit without the container's settings
        }
    }
}

using System.Threading.Channels;
using Akka.Streams;
using Akka.Streams.Dsl;
using Weir.Routing.Cluster.Calls;

namespace Weir.Node.Cluster.Hosts;

/// <summary>The stream from a host's lanes to its calls: offers for which a writer has demand are sent in that order, a
/// few at a time. So each arrives soon, and leaves the writer's budget soon.</summary>
internal sealed class Uploads : IDisposable
{
    // A lane has one offer under way: that bounds it.
    private readonly Channel<Upload> _demanded = Channel.CreateUnbounded<Upload>();

    public Uploads(IMaterializer streams) => _ = ChannelSource.FromReader(_demanded.Reader)
        .SelectAsyncUnordered(OfferLimits.UploadsMax, SendAsync)
        .RunWith(Sink.Ignore<Upload>(), streams);

    /// <summary>Returns, or throws, as <paramref name="send"/> does when its turn has come.</summary>
    public async Task RunAsync(Func<Task> send)
    {
        var upload = new Upload(send, new(TaskCreationOptions.RunContinuationsAsynchronously));
        await _demanded.Writer.WriteAsync(upload);
        await await upload.Begun.Task;
    }

    public void Dispose() => _demanded.Writer.TryComplete();

    /// <summary>A failure is that of its lane, not of the stream.</summary>
    private static async Task<Upload> SendAsync(Upload upload)
    {
        var sending = upload.Send();
        upload.Begun.SetResult(sending);
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return upload;
    }

    private sealed record Upload(Func<Task> Send, TaskCompletionSource<Task> Begun);
}

using Grpc.Core;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Exchanges introductions with other writers: the messages in which each tells its id, its key and the
/// members of its Akka cluster. The writer with the older cluster key then fetches the newer one.</summary>
/// <param name="heard">Called with the introduction of each other writer, and whether that writer began the
/// exchange.</param>
internal sealed class Introductions(
    ClusterSettings settings, WriterCalls calls, Func<Introduction> describeSelf, Action<Introduction, bool> heard,
    TimeProvider time)
{
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(3);

    /// <summary>Raised when a writer introduces itself or answers, whether or not it is a member.</summary>
    public event Action<WriterMember>? Met;

    public CopyWatch Copies { get; } = new(time);

    /// <summary>Handles another writer's introduction.</summary>
    /// <returns>This writer's own.</returns>
    public Introduction Answer(Introduction other)
    {
        Note(other, isCaller: true);
        return Copies.AddAlerts(describeSelf());
    }

    /// <returns>Null when the other writer does not answer, or refuses this one.</returns>
    public async Task<Introduction?> IntroduceAsync(string address, CancellationToken cancel)
    {
        try
        {
            var other = await new Links.LinksClient(calls.ChannelTo(address).Grpc).IntroduceAsync(
                Copies.AddAlerts(describeSelf()), deadline: (time.GetUtcNow() + AnswerWithin).UtcDateTime,
                cancellationToken: cancel);
            Note(other, isCaller: false);
            return other;
        }
        catch (RpcException failure)
        {
            cancel.ThrowIfCancellationRequested();
            if (failure.StatusCode == StatusCode.DeadlineExceeded) calls.NoteTimeout(address);
            if (failure.StatusCode == StatusCode.PermissionDenied) await settings.Keys.FetchAsync(address);
            return null;
        }
    }

    private void Note(Introduction other, bool isCaller)
    {
        Copies.Compare(describeSelf(), other);
        if (other.Id == settings.Id) return;
        Met?.Invoke(new WriterMember(other.Id, other.Address));
        heard(other, isCaller);
        // The fetch is not awaited: a firewall may block this direction, and the exchange must not time out with it.
        // The fetch handles its own failures, and the next exchange repeats it.
        if (other.Key?.Stage > settings.Keys.Authority.Stage) _ = settings.Keys.FetchAsync(other.Address);
    }
}

using System.Collections.Concurrent;
using System.Threading.Channels;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Deliver.Store;

/// <summary>Distributes pushes to live tail clients. A slow client loses pushes, which are counted, and delays
/// nobody.</summary>
internal sealed class TailHub
{
    /// <summary>The limit on pushes queued for one follower.</summary>
    public const int PushesMax = 64;

    private readonly ConcurrentDictionary<Follower, string> _followers = new();

    public void Publish(string tenant, long id, DecodedPush push)
    {
        foreach (var (follower, of) in _followers)
            if (of == tenant) follower.Offer(id, push);
    }

    /// <summary>Follows a tenant until disposed.</summary>
    public Follower Follow(string tenant)
    {
        var follower = new Follower(this);
        _followers[follower] = tenant;
        return follower;
    }

    internal sealed class Follower : IDisposable
    {
        private readonly TailHub _hub;
        private readonly Channel<(long Id, DecodedPush Push)> _pushes;
        private int _dropped;

        public Follower(TailHub hub)
        {
            _hub = hub;
            _pushes = Channel.CreateBounded<(long Id, DecodedPush Push)>(
                new BoundedChannelOptions(PushesMax) { FullMode = BoundedChannelFullMode.DropOldest },
                lost => Interlocked.Add(ref _dropped, lost.Push.Entries));
        }

        public ChannelReader<(long Id, DecodedPush Push)> Pushes => _pushes.Reader;

        /// <summary>Returns the number of entries dropped for this follower since the last call.</summary>
        public int TakeDropped() => Interlocked.Exchange(ref _dropped, 0);

        public void Offer(long id, DecodedPush push) => _pushes.Writer.TryWrite((id, push));

        public void Dispose() => _hub._followers.TryRemove(this, out _);
    }
}

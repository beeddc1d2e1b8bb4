using System.Buffers;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Routing.Tests.Delivery.Lanes;

public sealed class LaneTests
{
    private const int BodyBytes = 100;
    private const int RoomBytes = 3 * BodyBytes;

    private static readonly FragmentKey Key = new("loki.write.default", "t1", 0);

    private readonly MemorySpool _spool = new();
    private readonly Window _window = new();
    private readonly List<Fragment> _added = [];
    private readonly List<Fragment> _inHand = [];
    private readonly List<long> _delivered = [];
    private readonly Lane _lane;

    public LaneTests()
    {
        var committer = new Committer([]);
        var key = new LaneKey(Key.Destination, "a", Key.Tenant, 0);
        _lane = new Lane(key, _spool, committer, _window, TimeProvider.System);
        Assert.True(_window.TryTake((int)Window.BytesMax - RoomBytes)); // by other lanes
    }

    private long LaneBytes => _window.Bytes - (Window.BytesMax - RoomBytes);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Memory_is_given_back_once_whether_a_fragment_came_from_the_builder_or_the_spool(int seed)
    {
        var random = new Random(seed);
        for (var step = 0; step < 3000; step++)
        {
            switch (random.Next(10))
            {
                case < 4:
                    await AddAsync();
                    break;
                case < 7:
                    Take(random.Next(8) == 0 ? int.MaxValue : random.Next(1, 6));
                    break;
                case 7:
                    Acknowledge(random.Next(_inHand.Count + 1));
                    break;
                case 8:
                    _lane.Rewind(_inHand);
                    _inHand.Clear();
                    break;
                default:
                    _lane.Unload();
                    break;
            }

            Assert.InRange(LaneBytes, 0, RoomBytes);
        }

        Acknowledge(_inHand.Count);
        for (; !_lane.IsEmpty; Acknowledge(_inHand.Count)) Take(10);

        Assert.Equal(_added.Select(fragment => fragment.Id), _delivered);
        Assert.Equal(0, LaneBytes);
        Assert.True(_window.LargeReads.TryEnter(0) && _window.LargeReads.TryEnter(0));
        Assert.All(_added, fragment => Assert.Throws<ObjectDisposedException>(() => fragment.Body));
    }

    [Theory]
    [InlineData(1, 12)]
    [InlineData(2, 2)]
    public async Task Only_two_lanes_at_a_time_read_more_of_their_backlog_than_a_push_takes(int others, int fragments)
    {
        for (var i = 0; i < others; i++) Assert.True(_window.LargeReads.TryEnter(0));
        for (var i = 0; i < 20; i++) await AddAsync(256 * 1024);

        await _lane.TakeAsync(_inHand, int.MaxValue, default);

        Assert.Equal(fragments, _inHand.Count);
        Assert.False(_window.LargeReads.TryEnter(0));
    }

    [Theory]
    [InlineData(128, 256)]
    [InlineData(256, 256)]
    [InlineData(512, 0)]
    public async Task The_window_counts_the_whole_pooled_array_of_a_fragment(int arrayBytes, int expectedBytes)
    {
        for (var i = 0; i < 3; i++) await AddAsync(rented: ArrayPool<byte>.Shared.Rent(arrayBytes));

        Assert.Equal(expectedBytes, LaneBytes);
        for (; !_lane.IsEmpty; Acknowledge(_inHand.Count)) Take(10);
        Assert.Equal(3, _delivered.Count);
        Assert.Equal(0, LaneBytes);
    }

    private async Task AddAsync(int bytes = BodyBytes, byte[]? rented = null)
    {
        var body = (rented ?? new byte[bytes]).AsMemory(0, bytes);
        var fragment = new Fragment(Key, ["a"], new FragmentFacts(bytes, 1, 1, 0, 0), body) { Rented = rented };
        await _spool.CommitAsync(new SpoolTransaction { Fragments = [fragment] }, default);
        _lane.Add(fragment);
        fragment.Release();
        _added.Add(fragment);
    }

    private void Take(int count)
    {
        if (_inHand.Count > 0 || _lane.IsEmpty) return;
        var take = _lane.TakeAsync(_inHand, count, default);
        Assert.True(take.IsCompletedSuccessfully, "it waits, although it is owed something");
        Assert.All(_inHand, fragment => Assert.Equal(BodyBytes, fragment.Body.Length));
    }

    private void Acknowledge(int count)
    {
        var done = _inHand[..count];
        _delivered.AddRange(done.Select(fragment => fragment.Id));
        _lane.Acknowledge(done, []);
        _inHand.RemoveRange(0, count);
    }
}

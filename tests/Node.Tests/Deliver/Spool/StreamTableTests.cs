using System.Buffers.Binary;
using Weir.Node.Deliver.Spool;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Tests.Deliver.Spool;

/// <summary>The counts that an audit asks the spool for.</summary>
public sealed class StreamTableTests : IAsyncDisposable
{
    private const int New = 100;
    private const int LineBytes = 7;

    private static readonly int Hour = (int)(TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() / 3600);

    private readonly SpoolRig _rig = new();
    private readonly LabelSets _labels = new();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Beyond_the_limit_only_the_sum_of_new_streams_is_counted_also_after_a_restart()
    {
        _rig.Open();
        await SendAsync(0, StreamTable.StreamsMax);
        await SendAsync(StreamTable.StreamsMax - 1, 1 + New); // one that is known
        await _rig.ReopenAsync();
        await SendAsync(StreamTable.StreamsMax - 1, 1 + New);

        var counts = await _rig.Spool.CountStreamsAsync(Hour, default);

        Assert.Equal(StreamTable.StreamsMax, counts.Streams.Count);
        Assert.Equal(2 * New, counts.Others);
        var known = Assert.Single(counts.Streams, stream => stream.Hours[0].Entries > 1);
        Assert.Equal(($$"""{n="{{StreamTable.StreamsMax - 1}}"}""", 3), (known.Labels, known.Hours[0].Entries));
    }

    [Fact]
    public async Task Streams_that_make_room_for_new_ones_stay_in_the_sum()
    {
        _rig.Open();
        await SendAsync(0, StreamTable.StreamsMax);

        for (var i = 0; i < StreamTable.ChangesMax; i++) await SendAsync(StreamTable.StreamsMax + i, 1);

        var counts = await _rig.Spool.CountStreamsAsync(Hour, default);
        Assert.InRange(counts.Streams.Count, 1, StreamTable.StreamsMax - New);
        Assert.Equal(StreamTable.StreamsMax + StreamTable.ChangesMax, counts.Streams.Count + counts.Others);
        Assert.Equal(counts.Others * LineBytes, Assert.Single(counts.OtherHours!).LineBytes);
        Assert.All(counts.Streams, stream => Assert.Equal(LineBytes, stream.Hours[0].LineBytes));
    }

    [Fact]
    public async Task Counts_without_bytes_are_kept_and_the_bytes_of_their_hours_stay_unknown()
    {
        _rig.Open();
        await SendAsync(0, 2);
        await _rig.Spool.DisposeAsync();
        // The first stream has an hourly row of layout 4, and the second a record of 24 bytes.
        var record = $"02000000{BinaryPrimitives.ReverseEndianness(Hour):x8}01{0:x30}";
        _rig.Execute($"""
            DELETE FROM stream_changes;
            INSERT INTO stream_hours (hour, stream, entries, hash) VALUES ({Hour}, 1, 1, 0);
            INSERT INTO stream_changes (counts) VALUES (x'{record}')
            """);
        _rig.Open();

        for (var i = 0; i < StreamTable.ChangesMax; i++) await SendAsync(0, 3);

        var hours = (await _rig.Spool.CountStreamsAsync(Hour, default)).Streams.Select(stream => stream.Hours[0]);
        const int Sent = StreamTable.ChangesMax;
        Assert.Equal([Sent + 1, Sent + 1, Sent], hours.Select(hour => hour.Entries));
        Assert.Equal([null, null, Sent * LineBytes], hours.Select(hour => hour.LineBytes));
    }

    [Fact]
    public async Task An_edge_describes_the_entries_since_the_last_start()
    {
        _rig.Open();
        await SendAsync(0, 1);
        await _rig.ReopenAsync();
        await SendAsync(0, 1);
        await SendAsync(0, 1);

        var counts = await _rig.Spool.CountStreamsAsync(Hour, default);

        Assert.Equal(3, counts.Streams[0].Hours[0].Entries);
        Assert.Equal(new StreamEdge(2, 5, 5, 2, 50, Unordered: 1), counts.Streams[0].Hours[0].Edge);
        Assert.NotEqual(0, counts.EdgesSince);
    }

    private async Task SendAsync(int first, int count)
    {
        var like = SpoolRig.Fragment(first);
        await _rig.CommitAsync(new Fragment(like.Key, like.Endpoints, like.Facts, like.Body)
        {
            Streams = [.. Enumerable.Range(first, count).Select(n => new StreamCount(
                _labels.Of([new Label("n", $"{n}")]), Hour, 1, n)
            {
                Edge = new StreamEdge(1, 5, 5, 1, 25, 0), LineBytes = LineBytes,
            })],
        });
    }
}

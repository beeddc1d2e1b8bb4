namespace Weir.Routing.Delivery.Storms;

/// <summary>The streams of a tenant that share a side lane. The lock of its <see cref="TenantStreams"/> protects
/// it.</summary>
internal sealed class SideLane(int number, BacklogGrowth growth)
{
    public int Number => number;

    public BacklogGrowth Growth { get; set; } = growth;

    /// <summary>The streams; never empty. They belong to one service, unless all side lanes were in use.</summary>
    public List<MeteredStream> Streams { get; } = [];

    public string Service => Streams[0].Service;

    /// <summary>When a stream last joined this side lane, if it is meant for many streams of one service; null
    /// otherwise.</summary>
    public long? GrownAt { get; set; }

    /// <summary>Bytes of all lines that were sent to this side lane.</summary>
    public long Bytes { get; set; }

    /// <summary>The value of <see cref="Bytes"/> at the last check whether the streams can return to the shared
    /// lane.</summary>
    public long CheckedBytes { get; set; }

    /// <summary>The number of batch parts that were directed to this side lane and have not reached a builder
    /// yet.</summary>
    public int Users { get; set; }
}

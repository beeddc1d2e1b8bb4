namespace Weir.Routing.Delivery.Storms;

/// <summary>The streams of a tenant that share a side lane. The lock of its <see cref="TenantStreams"/> protects
/// it.</summary>
internal sealed class SideLane(int number, BacklogGrowth growth)
{
    public int Number => number;

    public BacklogGrowth Growth { get; set; } = growth;

    /// <summary>Never empty. They are of one service, unless all side lanes were in use.</summary>
    public List<MeteredStream> Streams { get; } = [];

    public string Service => Streams[0].Service;

    /// <summary>When a stream last joined a lane for many streams of a service; null for any other lane.</summary>
    public long? GrownAt { get; set; }

    /// <summary>Bytes of all lines that were sent to it.</summary>
    public long Bytes { get; set; }

    /// <summary><see cref="Bytes"/> at the last check whether its streams can return.</summary>
    public long CheckedBytes { get; set; }

    /// <summary>Parts of batches that were directed to it and have not reached a builder.</summary>
    public int Users { get; set; }
}

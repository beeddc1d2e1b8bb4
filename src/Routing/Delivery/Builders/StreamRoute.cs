using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Storms;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Builders;

/// <summary>The final labels and the builder for one label set of one inlet. Only the source's loop uses it.</summary>
/// <param name="shared">The builder for the shared lane.</param>
internal sealed class StreamRoute(LabelSet labels, LaneBuilder shared)
{
    private readonly LaneBuilder _shared = shared;
    private TenantStreams? _streams;
    private SideLane? _side; // the side lane that Builder writes to
    private SideLane? _entered;
    private string? _service;
    private StreamInput _input;

    public LabelSet Labels => labels;

    public LaneBuilder Builder { get; private set; } = shared;

    /// <summary>Encoded structured metadata that is added to every entry; may be empty.</summary>
    public byte[] Metadata { get; init; } = [];

    /// <summary>Counts entries that lose a label; null when they lose none.</summary>
    public Metric? Changed { get; init; }

    /// <summary>Whether the stream's own tenant was rejected, because the destination has too many tenants.</summary>
    public bool IsTenantRefused { get; init; }

    /// <summary>The stream's index among the streams of the current batch; negative if the batch has no entry of
    /// it.</summary>
    public int Place { get; set; } = -1;

    /// <summary>The index of the stream's builder among the builders of the current batch.</summary>
    public int Target { get; set; }

    /// <summary>Bytes of the stream's lines in the current batch.</summary>
    public long Bytes { get; set; }

    /// <summary>The timestamp of the stream's first line in the current batch, in Unix nanoseconds. It is replaced with
    /// the current time if <see cref="LateClocks"/> finds that the stream's clock is behind.</summary>
    public long WrittenAt { get; set; }

    /// <param name="oldBefore">Lines with an earlier timestamp count as old data that the source is catching up
    /// on.</param>
    public void Count(SideLanes sideLanes, double now, long oldBefore)
    {
        if (IsTenantRefused) return; // dead letters need no side lane
        var key = _shared.Key;
        if (_streams is null || _streams.IsRetired)
            _streams = sideLanes.GetOrAdd(key.Fragments.Destination, key.Fragments.Tenant);
        _service ??= MeteredStream.GetService(labels);
        _input = new StreamInput(_service, Bytes, IsOld: WrittenAt < oldBefore, now);
        _streams.Count(labels, key.Source, _input);
    }

    /// <summary>Sets <see cref="Builder"/> for the current batch. Call it after <see cref="Count"/>.</summary>
    /// <param name="mayWait">False if the source loses lines while it waits.</param>
    public async ValueTask ChooseBuilderAsync(Destination destination, bool mayWait, CancellationToken cancel)
    {
        if (IsTenantRefused) return;
        SideLane? side;
        while (!_streams!.TryEnter(labels, _input, destination.Gate, out side))
        {
            if (mayWait) await _streams.AwaitOpenAsync(cancel);
            else _streams.EndClosing(isEmpty: false);
        }

        _entered = side;
        if (side == _side) return;

        // Seal the shared lane's fragment before moving to a side lane. The order between the two lanes follows the
        // spool, so the stream's earlier lines must be stored first.
        var key = _shared.Key;
        if (side is not null) await destination.BuilderOf(key).SealAsync(cancel);
        var partition = PartitionNumber.WithSide(key.Fragments.Partition, side?.Number ?? 0);
        Builder = destination.BuilderOf(key with { Fragments = key.Fragments with { Partition = partition } });
        _side = side;
    }

    public void EndBatch()
    {
        if (_entered is not null) _streams!.Leave(_entered);
        _entered = null;
        Place = -1;
        Bytes = 0;
    }
}

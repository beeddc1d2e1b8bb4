using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Where pushed batches go.</summary>
internal interface IPushTarget : IDisposable
{
    /// <inheritdoc cref="ILogsReceiver.GetLinesMax"/>
    int GetLinesMax() => int.MaxValue;

    /// <summary>Sends a batch. Takes ownership of it, even on failure.</summary>
    /// <param name="sequence">The batch's sequence number, which is also its position.</param>
    ValueTask SendAsync(IBatch batch, long sequence, CancellationToken cancel);

    ValueTask ReleaseAsync(bool ending, CancellationToken cancel);
}

/// <summary>The <c>forward_to</c> receivers of a source to which lines are pushed, such as
/// <c>loki.source.api</c>.</summary>
internal sealed class LinesTarget(Func<IReadOnlyList<ILogsReceiver>> forwardTo, IComponentHost? source = null)
    : IPushTarget
{
    private readonly FanOut _inlet = new(forwardTo) { Source = source };

    public int GetLinesMax() => _inlet.GetLinesMax();

    public ValueTask SendAsync(IBatch batch, long sequence, CancellationToken cancel)
    {
        var lines = batch is PackedLines packed ? packed.Unpack() : (LogBatch)batch;
        foreach (ref var entry in lines.Entries) entry.Resume = sequence - 1;
        return _inlet.SendAsync(lines, cancel);
    }

    public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => _inlet.ReleaseAsync(ending, cancel);

    public void Dispose() => _inlet.Dispose();
}

/// <summary>The receivers of a <c>prometheus.receive_http</c>.</summary>
internal sealed class SamplesTarget(Func<IReadOnlyList<ISamplesReceiver>> forwardTo) : IPushTarget
{
    private readonly SamplesFanOut _inlet = new(forwardTo);

    public ValueTask SendAsync(IBatch batch, long sequence, CancellationToken cancel) =>
        _inlet.SendAsync((SampleBatch)batch, cancel);

    public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => ValueTask.CompletedTask;

    public void Dispose() => _inlet.Dispose();
}

using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Pipeline.Components;

/// <summary>The input of a component that receives samples. This is the element type of a metrics component's
/// <c>forward_to</c>.</summary>
[TypeName("MetricsReceiver")]
public interface ISamplesReceiver : IReceiver<SampleBatch>
{
    /// <inheritdoc cref="IReceiver{TBatch}.Open"/>
    new ISamplesInlet Open();

    IInlet<SampleBatch> IReceiver<SampleBatch>.Open() => Open();
}

/// <summary>The connection over which one source sends samples to a component. It never reports held lines.</summary>
public interface ISamplesInlet : IInlet<SampleBatch>
{
    bool IInlet<SampleBatch>.HoldsLines => false;

    ValueTask IInlet<SampleBatch>.ReleaseAsync(bool ending, CancellationToken cancel) => ValueTask.CompletedTask;
}

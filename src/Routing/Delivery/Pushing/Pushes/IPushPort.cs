using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>What a lane has measured about the connection to its endpoint.</summary>
internal interface IEndpointLink
{
    /// <summary>Whether the last request was recent, and did not fail.</summary>
    bool IsResponsive { get; }

    /// <summary>Uncompressed bytes that can be sent without a timeout.</summary>
    int BytesMax { get; }

    /// <summary>Requests that may start now, by the limit of the endpoint and tenant.</summary>
    int ParallelMax { get; }
}

/// <summary>The I/O that a backend's searches can use. If the queue takes the push back, the call throws an
/// <see cref="OperationCanceledException"/>, which ends the search.</summary>
internal interface IPushPort
{
    /// <summary>Sends a request until the endpoint has decided, or the policy ends its attempts.</summary>
    ValueTask<Settlement> SettleAsync(PushBody body, RetryPolicy policy, CancellationToken cancel);

    ValueTask WaitAsync(PushStep.Wait wait, CancellationToken cancel);

    /// <summary>Looks for streams that keep failing, and sets them aside.</summary>
    ValueTask SetAsideAsync(StuckPart stuck, CancellationToken cancel);
}

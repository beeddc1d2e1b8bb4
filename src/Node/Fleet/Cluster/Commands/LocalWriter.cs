using System.Net;
using Grpc.Core;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Protocol.Cluster;

namespace Weir.Node.Fleet.Cluster.Commands;

/// <summary>Calls the writer on this machine with the writer's own certificate, for commands that no token
/// authorises.</summary>
internal static class LocalWriter
{
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(30);

    /// <param name="feature">Names the feature in error messages, such as "named tokens".</param>
    /// <exception cref="EnrolmentException">The writer does not answer.</exception>
    public static async Task<T> CallAsync<T>(
        Membership writer, string feature, Func<Peers.PeersClient, CallOptions, AsyncUnaryCall<T>> call,
        CancellationToken cancel)
    {
        var address = WriterAddress.Of(writer.Stored).Listen;
        if (address.Address.Equals(IPAddress.Any) || address.Address.Equals(IPAddress.IPv6Any))
            address = new IPEndPoint(IPAddress.Loopback, address.Port);
        using var channel = new WriterChannel($"{address}", Trust.Of(writer.Stored), writer.CreateCallerContext());
        try
        {
            return await call(new Peers.PeersClient(channel.Grpc), new CallOptions(
                deadline: (TimeProvider.System.GetUtcNow() + AnswerWithin).UtcDateTime, cancellationToken: cancel));
        }
        catch (RpcException failure)
        {
            throw new EnrolmentException(failure.StatusCode switch
            {
                StatusCode.Unimplemented => $"the running writer does not support {feature}; upgrade it",
                StatusCode.DeadlineExceeded => $"the writer at {address} is not ready; `weir status` says why",
                StatusCode.PermissionDenied =>
                    $"the writer at {address} uses another storage folder; specify it with --storage.path",
                _ => $"the writer at {address} is unreachable ({WriterChannel.Describe(failure)}); start it, because "
                    + $"it must be running for {feature}",
            });
        }
    }
}

using Grpc.Core;
using Weir.Node.Cluster.Enrolment;
using Weir.Routing.Cluster.Calls;

namespace Weir.Node.Cluster.Hosts;

/// <summary>Either side of a gRPC call with two streams.</summary>
/// <param name="end">Ends the call; null on a server, where it ends with its method.</param>
internal sealed class GrpcCall<TSent, TReceived>(
    IAsyncStreamWriter<TSent> writer, IAsyncStreamReader<TReceived> reader, IDisposable? end = null)
    : ICall<TSent, TReceived>
{
    public Action? Received { get; init; }

    public Action? TimedOut { get; init; }

    public void NoteTimeout() => TimedOut?.Invoke();

    public async ValueTask SendAsync(TSent message, CancellationToken cancel)
    {
        try
        {
            await writer.WriteAsync(message, cancel);
        }
        catch (Exception failure) when (CallFault.IsOne(failure))
        {
            // A server that has answered and ended takes nothing more. Its answer is still to be read.
            if (failure is not RpcException { StatusCode: StatusCode.OK }) throw CallFault.Of(failure, cancel);
        }
    }

    public async ValueTask<TReceived> ReceiveAsync(CancellationToken cancel)
    {
        try
        {
            if (await reader.MoveNext(cancel))
            {
                Received?.Invoke();
                return reader.Current;
            }
        }
        catch (Exception failure) when (CallFault.IsOne(failure))
        {
            throw CallFault.Of(failure, cancel);
        }

        throw new CallException("the peer ended the call");
    }

    public void Dispose() => end?.Dispose();
}

/// <summary>The ways in which gRPC says that a call is over.</summary>
internal static class CallFault
{
    public static bool IsOne(Exception failure) => failure
        is RpcException or IOException or InvalidOperationException or OperationCanceledException
        or Google.Protobuf.InvalidProtocolBufferException;

    public static Exception Of(Exception failure, CancellationToken cancel) =>
        cancel.IsCancellationRequested ? new OperationCanceledException(cancel)
        : failure is not RpcException said ? new CallException("the connection was lost")
        : new CallException(WriterChannel.Describe(said)) { ProxyStatus = WriterChannel.FindProxyStatus(said) };
}

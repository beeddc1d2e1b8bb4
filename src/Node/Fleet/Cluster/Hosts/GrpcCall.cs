using Grpc.Core;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Cluster.Calls;

namespace Weir.Node.Fleet.Cluster.Hosts;

/// <summary>The client or server side of a bidirectional streaming gRPC call.</summary>
/// <param name="end">Disposed to end the call. Null on a server, where the call ends when its method returns.</param>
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
            // A server that has answered and ended the call accepts no more messages. Its answer can still be read.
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

/// <summary>Recognises and translates the exceptions with which gRPC reports that a call has ended.</summary>
internal static class CallFault
{
    public static bool IsOne(Exception failure) => failure
        is RpcException or IOException or InvalidOperationException or OperationCanceledException
        or Google.Protobuf.InvalidProtocolBufferException;

    public static Exception Of(Exception failure, CancellationToken cancel) =>
        cancel.IsCancellationRequested ? new OperationCanceledException(cancel)
        : failure is not RpcException said ? new CallException("the connection was lost")
        : new CallException(WriterChannel.Describe(said))
        {
            ProxyStatus = WriterChannel.FindProxyStatus(said),
            IsRefused = RefusedConnection.IsCauseOf(said.Status.DebugException),
        };
}

using System.Net;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Collect.Docker;

/// <summary>Chooses the fault for a failed request.</summary>
internal static class DockerFailures
{
    public static Fault Classify(IOException failure, string host) =>
        (failure as DockerException)?.SocketFault ?? (failure switch
        {
            DockerException { Status: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden } =>
                DockerFaults.Forbidden,
            { InnerException: TimeoutException } => DockerFaults.Unresponsive,
            { InnerException: HttpRequestException } => DockerFaults.Unreachable,
            _ => DockerFaults.RequestFailed,
        }).Create(new DisplayUrl(host).ToString()).With("error", failure.Message);

    /// <param name="isOptional">Whether the engine was detected rather than configured. A socket that cannot be opened
    /// is then only a note.</param>
    public static Fault Classify(IOException failure, string host, bool isOptional) =>
        isOptional && failure is DockerException { SocketFault: { } socket }
            ? socket with { Level = FaultLevel.Note } : Classify(failure, host);

    public static Fault ClassifyLog(IOException failure, string container) =>
        ((failure as DockerException)?.Status switch
        {
            HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => DockerFaults.Forbidden,
            HttpStatusCode.NotImplemented => DockerFaults.DriverUnreadable,
            _ => DockerFaults.LogUnreadable,
        }).Create(container).With("error", failure.Message);
}

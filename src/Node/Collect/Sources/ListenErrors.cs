using System.Net.Sockets;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources;

/// <summary>Classifies the reasons why a source cannot listen.</summary>
internal static class ListenErrors
{
    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private const int UnprivilegedPortMin = 1024;

    public static Fault Classify(Exception failed, string address) => failed switch
    {
        ComponentException { Fault: { } fault } => fault,
        // Look at the innermost exception, because Kestrel wraps the socket's error.
        _ when failed.GetBaseException() is SocketException socket => ClassifySocket(socket, address),
        _ => ListenerFaults.CredentialsUnusable.Create(address).With("error", failed.Message),
    };

    private static Fault ClassifySocket(SocketException failed, string address) => failed.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse => ListenerFaults.AddressInUse.Create(address),
        SocketError.AccessDenied when ListenAddress.TryParse(address, out var parsed)
            && parsed.Port is > 0 and < UnprivilegedPortMin =>
            OwnInstallation.Fit(ListenerFaults.PortDenied.Create(address)),
        var error => ListenerFaults.AddressUnavailable.Create(address).With("error", failed.Message)
            .With("denied", error == SocketError.AccessDenied),
    };
}

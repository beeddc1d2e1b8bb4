using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Deliver.Destinations;

/// <summary>Classifies a request to an endpoint that got no response.</summary>
internal static class RequestFailures
{
    public static FaultKind Classify(Exception? failure) => failure switch
    {
        null => EndpointFaults.Failed,
        ProxyException => EndpointFaults.ProxyFailed,
        _ when FailureText.Find<ClientCertificateException>(failure) is not null => EndpointFaults.ClientCertificate,
        CredentialException => EndpointFaults.NoCredentials,
        HttpRequestException { HttpRequestError: HttpRequestError.NameResolutionError } => EndpointFaults.Unresolved,
        HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
            or AuthenticationException => EndpointFaults.Tls,
        SocketException socket => socket.SocketErrorCode switch
        {
            SocketError.ConnectionRefused => EndpointFaults.ConnectionRefused,
            SocketError.HostUnreachable or SocketError.NetworkUnreachable => EndpointFaults.NoRoute,
            SocketError.TimedOut => EndpointFaults.Timeout,
            _ => EndpointFaults.Failed,
        },
        // With TLS 1.3, an alert can arrive after the handshake.
        CryptographicException => EndpointFaults.Tls,
        _ => Classify(failure.InnerException),
    };
}

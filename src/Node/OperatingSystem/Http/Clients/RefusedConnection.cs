using System.Net.Sockets;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Recognises a refused connection. Unlike a timeout, a missing route or a failed DNS lookup, it proves that
/// the network works and that the server is down.</summary>
internal static class RefusedConnection
{
    public static bool IsCauseOf(Exception? failure) =>
        FailureText.Find<SocketException>(failure)?.SocketErrorCode == SocketError.ConnectionRefused;
}

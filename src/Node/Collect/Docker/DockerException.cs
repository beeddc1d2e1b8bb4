using System.Net;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Docker;

/// <summary>A request to a Docker engine failed or was rejected. The message names the request and the error.</summary>
/// <param name="status">The HTTP status, or null if there was no response.</param>
public sealed class DockerException(string message, HttpStatusCode? status = null, Exception? cause = null)
    : IOException(message, cause)
{
    public HttpStatusCode? Status { get; } = status;

    /// <summary>Whether the error body has the engine's format, rather than coming from a proxy in front of
    /// it.</summary>
    internal bool IsOfEngine { get; init; }

    /// <summary>Set if the socket cannot be opened.</summary>
    internal Fault? SocketFault { get; init; }
}

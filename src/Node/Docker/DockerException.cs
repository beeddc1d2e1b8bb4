using System.Net;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Docker;

/// <summary>The engine did not answer, or refused; the message says what was asked and what came back.</summary>
/// <param name="status">The engine's answer; null when there was none.</param>
public sealed class DockerException(string message, HttpStatusCode? status = null, Exception? cause = null)
    : IOException(message, cause)
{
    public HttpStatusCode? Status { get; } = status;

    /// <summary>The answer has the form of an engine's, and is no page of a proxy before it.</summary>
    internal bool IsOfEngine { get; init; }

    /// <summary>Set if the socket cannot be opened.</summary>
    internal Fault? SocketFault { get; init; }
}

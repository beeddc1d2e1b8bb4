using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Configuration.Local;

/// <summary><c>remote.http</c> exports the response of an HTTP server and keeps it current.</summary>
[Component("remote.http", Exports = typeof(ContentExports))]
public sealed record RemoteHttpOptions
{
    [Inline]
    public RemoteOptions Request { get; init; } = new();

    /// <summary>Whether the response is a secret, which is never shown.</summary>
    [Argument("is_secret")]
    public bool IsSecret { get; init; }
}

/// <summary>Runs <c>remote.http</c>: polls a server and exports its response.</summary>
public sealed class RemoteHttp(IComponentHost host) : RemoteComponent<RemoteHttpOptions>(host)
{
    /// <inheritdoc/>
    protected override RemoteOptions RequestOf(RemoteHttpOptions options) => options.Request;

    /// <inheritdoc/>
    protected override void Take(RemoteHttpOptions options, string answer)
    {
        Host.Export(ContentExports.Of(answer.Trim(), options.IsSecret));
        Host.Report(HealthState.Healthy, "the request succeeded");
    }
}

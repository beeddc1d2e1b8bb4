using Weir.Node.Collect.ContainerLogs;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Docker;

/// <summary>Implements <c>optional = true</c>: a component idles until its engine's socket exists for the first time.
/// From then on the engine is expected, also after a restart.</summary>
/// <seealso href="docs/formats/docker-positions.md"/>
internal sealed class OptionalEngine(IComponentHost host, ISourcePositions positions)
{
    private const string FormatVersion = "1";

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(5);

    private readonly SourceKey _seen = new(host.Id, PositionKeeper.EngineSeenKey);

    /// <summary>Whether the socket is missing, and has never existed.</summary>
    public bool IsAbsent(string address) => IsMissing(address) && positions.Find(_seen) is null;

    /// <summary>Whether the engine's Unix socket does not exist. False for a network address, and for a socket in a
    /// folder that Weir may not enter.</summary>
    public static bool IsMissing(string address)
    {
        var socket = DockerHost.Parse(address, secure: false).SocketPath;
        return socket is not null && !FileFacts.TryRead(socket, out _, out var error) && error == LibC.ErrorNotFound;
    }

    public async Task WaitAsync(string address, CancellationToken cancel)
    {
        if (await positions.ResumeAsync(_seen, cancel) is not null) return;
        if (IsMissing(address)) host.Report(HealthState.Healthy, "idle: this host has no Docker socket");
        while (IsMissing(address)) await Task.Delay(CommonPeriod.Rest(LookEvery, host.Time), host.Time, cancel);
        positions.Begin(new SourcePosition(_seen, 0, FormatVersion)).Release();
    }
}

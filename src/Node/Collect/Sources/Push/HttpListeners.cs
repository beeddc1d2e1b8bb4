using System.Net;
using System.Net.Sockets;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>One port of a source that receives over HTTP.</summary>
/// <param name="CreateRoutes">Reads the credentials, so it may fail with an <see cref="IOException"/>.</param>
/// <param name="OpenWarning">Logged unless the address is a loopback one. Null if senders must authenticate.</param>
internal sealed record HttpListenerPlan(
    ListenAddress Address, ListenerSettings Settings, Func<Action<IEndpointRouteBuilder>> CreateRoutes,
    string? OpenWarning);

/// <summary>Runs the HTTP servers of a source, and replaces them when its arguments change. A replaced server answers
/// its last requests while the next one already accepts connections.</summary>
internal sealed class HttpListeners(IComponentHost host)
{
    private readonly List<Task> _draining = [];
    private volatile IReadOnlyDictionary<string, Uri> _addresses = new Dictionary<string, Uri>();

    /// <returns>The listener's address, including the port that the system chose. Null while the listener is not
    /// running.</returns>
    public Uri? FindAddress(string name = "") => _addresses.GetValueOrDefault(name);

    /// <summary>Runs until cancelled, and until all servers have drained.</summary>
    /// <param name="plan">Returns the named listeners to run for given arguments.</param>
    public async Task RunAsync<T>(
        RunningArguments<T> arguments, Func<T, Dictionary<string, HttpListenerPlan>> plan, CancellationToken cancel)
        where T : class
    {
        try
        {
            await arguments.RunAsync(async (options, either) =>
            {
                await ServeAsync(plan(options), either);
                await Task.Delay(ListenErrors.RetryDelay, host.Time, either);
            }, cancel);
        }
        finally
        {
            await Task.WhenAll(_draining).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns only if a listener cannot start.</summary>
    private async Task ServeAsync(Dictionary<string, HttpListenerPlan> plans, CancellationToken cancel)
    {
        List<ListenSocket> sockets = [];
        List<ApiServer> servers = [];
        var addresses = new Dictionary<string, Uri>();
        var starting = "";
        try
        {
            foreach (var (name, plan) in plans)
            {
                starting = plan.Address.ToString();
                var socket = await ListenSocket.OpenAsync(host, plan.Address, ProtocolType.Tcp, cancel);
                sockets.Add(socket);
                var settings = plan.Settings with { Socket = socket, Limiter = new(host, plan.Settings) };
                var server = new ApiServer(socket.Endpoint, settings, plan.CreateRoutes());
                servers.Add(server);
                await server.StartAsync(cancel);
                addresses[name] = server.Address;
                if (plan.OpenWarning is { } warning && !IPAddress.IsLoopback(socket.Endpoint.Address))
                    host.Events.Log.Write(LogSeverity.Warn, host.Id, warning, new LogField("address", server.Address));
            }

            _addresses = addresses;
            host.Report(HealthState.Healthy, $"listens on {string.Join(" and ", addresses.Values)}");
            await WaitForEndAsync(sockets, cancel);
        }
        catch (Exception failed) when (failed is IOException or SocketException or UnauthorizedAccessException
            or ComponentException)
        {
            foreach (var plan in plans.Values) ListenSocket.GiveUp(host, plan.Address, ProtocolType.Tcp);
            host.Report([ListenErrors.Classify(failed, starting)]);
        }
        finally
        {
            _addresses = new Dictionary<string, Uri>();
            _draining.RemoveAll(stop => stop.IsCompleted);
            _draining.AddRange(servers.Select(server => server.DisposeAsync().AsTask()));
            foreach (var socket in sockets) socket.Dispose();
        }
    }

    /// <summary>Waits for cancellation, or for any listener to lose its port. Then stops all listeners, and throws
    /// <see cref="OperationCanceledException"/>. Their sockets stay open, so that the listeners that start after a
    /// reload can take them over.</summary>
    private static async Task WaitForEndAsync(List<ListenSocket> sockets, CancellationToken cancel)
    {
        using var any = CancellationTokenSource.CreateLinkedTokenSource(
            [cancel, .. sockets.Select(socket => socket.Token)]);
        await Task.Delay(Timeout.Infinite, any.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        foreach (var socket in sockets) socket.Stop();
        throw new OperationCanceledException(any.Token);
    }
}

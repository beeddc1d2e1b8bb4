using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Weir.Node.Kubernetes.Api;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OpenTelemetry.Balancing;

/// <summary>What a resolver has found.</summary>
/// <param name="Backends">Null: it does not know, and the former ones stay.</param>
/// <param name="Fault">Why it does not know, or why there are none.</param>
internal sealed record Resolution(IReadOnlyList<string>? Backends, Fault Fault);

/// <summary>Follows the backends of a name in DNS, or of a Service of Kubernetes.</summary>
/// <param name="lookUp">The addresses of a name.</param>
/// <param name="openCluster">Throws a <see cref="ComponentException"/> where there is no cluster.</param>
internal sealed class BackendResolver(
    Func<string, Task<IPAddress[]>> lookUp, Func<KubernetesApi> openCluster, TimeProvider time)
{
    private const string ServiceLabel = "kubernetes.io/service-name";

    /// <summary>Changes come in bursts: a deployment replaces many pods.</summary>
    private static readonly TimeSpan BurstPause = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(15);

    /// <summary>Asks the system's resolver, and the cluster that the collector would ask.</summary>
    public static BackendResolver OfSystem(TimeProvider time) =>
        new(Dns.GetHostAddressesAsync, () => OpenCluster(Environment.GetEnvironmentVariable, time), time);

    /// <param name="environment">Null where a variable is unset.</param>
    public static KubernetesApi OpenCluster(Func<string, string?> environment, TimeProvider time)
    {
        var file = environment("KUBECONFIG") ?? "";
        if (file.Length == 0 && string.IsNullOrEmpty(environment("KUBERNETES_SERVICE_HOST")))
            throw new ComponentException("no Kubernetes cluster found: run Weir in a pod, or set KUBECONFIG");
        return new KubernetesApi(
            KubernetesServer.Of(new KubernetesClientOptions { KubeconfigFile = file }, environment), time);
    }

    /// <summary>Runs until it is cancelled, or has to begin again.</summary>
    public Task FollowAsync(BackendResolverOptions options, Func<Resolution, Task> found, CancellationToken cancel) =>
        options switch
        {
            { Dns: { } dns } => FollowNameAsync(dns, found, cancel),
            { Kubernetes: { } service } => FollowServiceAsync(service, found, cancel),
            _ => Task.Delay(Timeout.InfiniteTimeSpan, time, cancel),
        };

    private async Task FollowNameAsync(
        DnsBackendOptions options, Func<Resolution, Task> found, CancellationToken cancel)
    {
        // The system's lookup cannot be cancelled. So one that is late is awaited again, and no second one begins.
        for (Task<IPAddress[]>? late = null; ; await Task.Delay(options.Interval, time, cancel))
        {
            var lookup = late ?? lookUp(options.Hostname);
            late = null;
            Resolution resolution;
            try
            {
                var addresses = await lookup.WaitAsync(options.Timeout, time, cancel);
                resolution = new Resolution(
                    [.. addresses.Select(address => BackendAddress.Of(address.ToString(), options.Port))],
                    TelemetryFaults.NoBackend.Create(options.Hostname));
            }
            catch (SocketException fault)
            {
                resolution = Failed(fault.Message);
            }
            catch (TimeoutException)
            {
                late = lookup;
                resolution = Failed($"no response within {GoDuration.Format(options.Timeout)}");
            }

            await found(resolution);
        }

        Resolution Failed(string why) =>
            new(null, DiscoveryFaults.LookupFailed.Create(options.Hostname).With("error", why));
    }

    private async Task FollowServiceAsync(
        KubernetesBackendOptions options, Func<Resolution, Task> found, CancellationToken cancel)
    {
        KubernetesApi api;
        try
        {
            api = openCluster();
        }
        catch (ComponentException unusable)
        {
            await found(new Resolution(null, KubernetesFaults.ClientUnusable.Create().With("error", unusable.Message)));
            await Task.Delay(RetryDelay, time, cancel);
            return;
        }

        using (api) await WatchAsync(api, options, found, cancel);
    }

    private Task WatchAsync(
        KubernetesApi api, KubernetesBackendOptions options, Func<Resolution, Task> found, CancellationToken cancel)
    {
        var parts = options.Service.TrimEnd('.').Split('.');
        var (name, space) = (parts[0], parts.Length > 1 ? parts[1] : api.OwnNamespace);
        var changed = new Signal();
        var watch = new ObjectWatch<EndpointSlice>(
            api, $"apis/discovery.k8s.io/v1/namespaces/{Uri.EscapeDataString(space)}/endpointslices",
            $"&labelSelector={Uri.EscapeDataString($"{ServiceLabel}={name}")}", changed.Set, time);
        return Supervision.RunAllAsync([watch.RunAsync, TellAsync], cancel);

        async Task TellAsync(CancellationToken either)
        {
            while (true)
            {
                await changed.WaitAsync(either);
                await Task.Delay(BurstPause, time, either);
                await found(watch.Fault is { } fault
                    ? new Resolution(null, fault)
                    : new Resolution(BackendsOf(watch.Objects, options, $"{name}.{space}"), TelemetryFaults.NoBackend
                        .Create($"the Service {space}/{name}").With("hostnames", options.ReturnsHostnames)));
            }
        }
    }

    private static string[] BackendsOf(
        IEnumerable<EndpointSlice> slices, KubernetesBackendOptions options, string domain)
    {
        string[] ports = [.. options.Ports.Select(port => port.ToString(CultureInfo.InvariantCulture))];
        return
        [
            .. from slice in slices
               from pod in slice.Endpoints ?? []
               where pod.Conditions?.Ready != false
               from host in HostsOf(pod)
               from port in ports.DefaultIfEmpty("")
               select BackendAddress.Of(host, port),
        ];

        IReadOnlyList<string> HostsOf(SliceEndpoint pod) => !options.ReturnsHostnames ? pod.Addresses ?? []
            : string.IsNullOrEmpty(pod.Hostname) ? [] : [$"{pod.Hostname}.{domain}"];
    }
}

using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.OpenTelemetry.Balancing;

/// <summary>The result of resolving the backends.</summary>
/// <param name="Backends">Null if the lookup failed, in which case the previous backends stay in use.</param>
/// <param name="Fault">The fault to report if the lookup failed or found no backend.</param>
internal sealed record Resolution(IReadOnlyList<string>? Backends, Fault Fault);

/// <summary>Tracks the backends behind a DNS name or a Kubernetes Service.</summary>
/// <param name="lookUp">Resolves a host name to its addresses.</param>
/// <param name="openCluster">Throws a <see cref="ComponentException"/> where there is no cluster.</param>
internal sealed class BackendResolver(
    Func<string, Task<IPAddress[]>> lookUp, Func<KubernetesApi> openCluster, TimeProvider time)
{
    private const string ServiceLabel = "kubernetes.io/service-name";

    /// <summary>The delay between a change to the Service's endpoints and its report. It combines bursts of changes,
    /// such as a deployment that replaces many pods.</summary>
    private static readonly TimeSpan BurstPause = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(15);

    /// <summary>Creates a resolver that uses the system's DNS resolver, and finds the cluster as the OpenTelemetry
    /// Collector does.</summary>
    public static BackendResolver OfSystem(TimeProvider time) =>
        new(Dns.GetHostAddressesAsync, () => OpenCluster(Environment.GetEnvironmentVariable, time), time);

    /// <param name="environment">Reads an environment variable, and returns null if it is unset.</param>
    public static KubernetesApi OpenCluster(Func<string, string?> environment, TimeProvider time)
    {
        var file = environment("KUBECONFIG") ?? "";
        if (file.Length == 0 && string.IsNullOrEmpty(environment("KUBERNETES_SERVICE_HOST")))
            throw new ComponentException("no Kubernetes cluster found: run Weir in a pod, or set KUBECONFIG");
        return new KubernetesApi(
            KubernetesServer.Of(new KubernetesClientOptions { KubeconfigFile = file }, environment), time);
    }

    /// <summary>Reports each resolution to <paramref name="found"/> until cancelled. If the task ends without being
    /// cancelled, the caller must call this method again.</summary>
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
        // The system's lookup cannot be cancelled. After a timeout, the same lookup is awaited again instead of
        // starting another.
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

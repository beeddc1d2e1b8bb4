using System.Net;
using System.Text;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Data;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>The last known data of a Secret or a ConfigMap.</summary>
/// <param name="Values">The values by key. Null if they are unavailable, in which case there is a fault.</param>
internal sealed record KnownData(IReadOnlyDictionary<string, string>? Values, Fault? Fault);

/// <summary>Keeps the values of a referenced Secret or ConfigMap up to date.</summary>
/// <remarks>It polls, because a watch would need permission to list all Secrets in the namespace.</remarks>
internal sealed class DataWatch(WatchPool pool, bool isSecret, string @namespace, string name) : IWatch
{
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private volatile KnownData? _known;

    /// <summary>The latest data, which is a new object after each change. Null before the first response.</summary>
    public KnownData? Known => _known;

    public string About => $"the {(isSecret ? "Secret" : "ConfigMap")} {@namespace}/{name}";

    public async Task RunAsync(CancellationToken cancel)
    {
        var retries = new Backoff(TimeSpan.FromMilliseconds(500), Period);
        for (var failures = 0; ;)
        {
            var (before, now) = (_known, await ReadAsync(cancel));
            if (before is null || before.Fault != now.Fault || !OptionEquality.AreEqual(before.Values, now.Values))
            {
                _known = now;
                pool.Changed();
            }

            failures = now.Fault is null ? 0 : failures + 1;
            await Task.Delay(failures == 0 ? Period : retries.Delay(failures), pool.Time, cancel);
        }
    }

    private async Task<KnownData> ReadAsync(CancellationToken cancel)
    {
        var path = $"api/v1/namespaces/{@namespace}/{(isSecret ? "secrets" : "configmaps")}/";
        try
        {
            return await pool.Api.FindAsync<DataObject>(path + Uri.EscapeDataString(name), cancel) is { } found
                ? new(found.Data?.ToDictionary(one => one.Key, one => TextOf(one.Value ?? "")) ?? [], null)
                : new(null, DiscoveryFaults.ObjectMissing.Create(About));
        }
        catch (KubernetesException fault)
        {
            // Keep the last values while the API server is unreachable, but not after access has been revoked.
            return new(
                fault.Status == HttpStatusCode.Forbidden ? null : _known?.Values,
                fault.ToFault(pool.Api.Host));
        }
        catch (FormatException)
        {
            return new(null, MonitorHealth.CreateInvalid($"{About} has a value that is not valid base64"));
        }
    }

    private string TextOf(string value) => isSecret ? Encoding.UTF8.GetString(Convert.FromBase64String(value)) : value;
}

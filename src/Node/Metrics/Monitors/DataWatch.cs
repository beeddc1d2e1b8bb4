using System.Net;
using System.Text;
using Weir.Node.Kubernetes.Api;
using Weir.Node.Kubernetes.Data;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Metrics.Monitors;

/// <summary>What is known of a Secret or a ConfigMap.</summary>
/// <param name="Values">By key. Null where there are none; there is fault then.</param>
internal sealed record KnownData(IReadOnlyDictionary<string, string>? Values, Fault? Fault);

/// <summary>Keeps the values of a Secret or a ConfigMap that resources name.</summary>
/// <remarks>It asks again and again: a watch would need the right to list all Secrets of the namespace.</remarks>
internal sealed class DataWatch(WatchPool pool, bool isSecret, string @namespace, string name) : IWatch
{
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private volatile KnownData? _known;

    /// <summary>Another object after each change; null before the first answer.</summary>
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
            // The last values stay while the server is away, but not after it has taken the right to them.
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

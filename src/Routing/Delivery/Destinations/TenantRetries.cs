using Weir.Protocol.Checksums;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Ends the backoff of a failing lane when its tenant's entry or one of its secret files changes. The files
/// of healthy lanes are not polled.</summary>
/// <param name="listLanes">The lanes of one destination.</param>
internal sealed class TenantRetries(ISettingFiles files, Func<IEnumerable<LaneStatus>> listLanes, LanePauses pauses)
{
    public static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(2);

    // The credentials that each failing lane last tried, by lane id. Null if the lane is due for a retry.
    private Dictionary<string, (TenantOptions? Options, ulong Secrets)?> _tried = [];

    /// <summary>Whether a lane is failing, so that the next check is due in <see cref="PollEvery"/>.</summary>
    public bool IsPolling => _tried.Count > 0;

    public async ValueTask RetryChangedAsync(IReadOnlyList<EndpointTenants> endpoints, CancellationToken cancel)
    {
        var before = _tried;
        _tried = [];
        if (endpoints.Count == 0) return;
        foreach (var lane in listLanes().Where(one => one.State is LaneState.Misconfigured or LaneState.Retrying))
        {
            var (id, name) = (LanePauses.IdOf(lane.Lane), lane.Lane.Endpoint);
            var owner = endpoints.FirstOrDefault(
                one => one.Endpoint.Name == name || one.Endpoint.FormerNames.Contains(name));
            if (owner is null || _tried.ContainsKey(id)) continue;
            var tenant = owner.Endpoint.ResolveTenant(lane.Lane.Tenant);
            if (owner.Endpoint.GetRule(tenant) != TenantRule.Send) continue;

            var options = owner.FindOptions(tenant);
            var current = (options, await HashSecretsAsync(options, cancel));
            // The credentials that a newly rejected lane has used are unknown, so it gets one early retry.
            var isDue = before.TryGetValue(id, out var last) ? last != current : lane.State == LaneState.Misconfigured;
            // If the lane cannot be woken because it is pushing, perhaps with the old credentials, keep its retry due.
            _tried[id] = isDue && !pauses.Retry(id) ? null : current;
        }
    }

    private async ValueTask<ulong> HashSecretsAsync(TenantOptions? tenant, CancellationToken cancel)
    {
        var hash = Fnv1a.Start;
        foreach (var path in tenant?.Credentials.SecretFiles ?? [])
            hash = Fnv1a.Add(hash, (await files.ReadAsync(path, cancel)).Text ?? "");
        return hash;
    }
}

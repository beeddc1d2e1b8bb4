using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Cluster.Offers;

internal enum EgressFault
{
    None,
    DropsRequests,
    DropsAnswers,
    Refuses,
    WrongPassword,

    /// <summary>Only the empty push fits into a packet that passes.</summary>
    DropsLargePackets,
    RateLimited,

    /// <summary>Both tests pass.</summary>
    DropsEntries,
}

/// <summary>The path from one writer to an endpoint that stores everything that arrives.</summary>
internal sealed class SimulatedEgress(OfferFleet fleet, List<ReceivedEntry> stored) : ILogQuery
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public EgressFault Fault { get; set; }

    /// <summary>The only tenant that has the fault; null for all.</summary>
    public string? Tenant { get; set; }

    public List<ReceivedEntry> Delivered { get; } = [];

    public int EmptyPushes { get; private set; }

    public EndpointSettings Connect() => new()
    {
        Name = "loki", Host = "loki", Timeout = Timeout,
        Client = new ScriptedPushClient(PushAsync) { ScriptsEmptyPushes = true },
        Lookup = new EndpointLookup(this, true, false, fleet.Time),
    };

    public async ValueTask<QueryAnswer> QueryAsync(LogPageQuery query, string tenant, CancellationToken cancel)
    {
        using var endpoint = new ScriptedLogQuery(() => stored);
        if (await FailAsync(GetFault(tenant), cancel) is not { } failed)
            return await endpoint.QueryAsync(query, tenant, cancel);
        return failed.Status > 0 ? ScriptedLogQuery.Status(failed.Status)
            : new QueryAnswer(QueryOutcome.Unreachable, 0, failed.Detail, default) { Failure = failed.Failure };
    }

    public void Dispose()
    {
        // Nothing is held.
    }

    private EgressFault GetFault(string tenant, ReceivedPush? push = null) => Fault switch
    {
        _ when (Tenant ?? tenant) != tenant => EgressFault.None,
        EgressFault.DropsLargePackets when push is null or { Body.Length: 1 } => EgressFault.None,
        EgressFault.DropsEntries when push is null or { Entries.Count: 0 } => EgressFault.None,
        _ => Fault,
    };

    private async ValueTask<PushAnswer> PushAsync(ReceivedPush push, CancellationToken cancel)
    {
        if (push.Entries.Count == 0) EmptyPushes++;
        var fault = GetFault(push.Tenant, push);
        if (fault is EgressFault.None or EgressFault.DropsAnswers)
        {
            stored.AddRange(push.Entries);
            Delivered.AddRange(push.Entries);
        }

        return await FailAsync(fault, cancel) ?? ScriptedPushClient.Status(push.Entries.Count > 0 ? 204 : 422);
    }

    private async ValueTask<PushAnswer?> FailAsync(EgressFault fault, CancellationToken cancel)
    {
        switch (fault)
        {
            case EgressFault.None: return null;
            case EgressFault.Refuses: return PushAnswer.CreateUnsent(EndpointFaults.ConnectionRefused, "refused");
            case EgressFault.WrongPassword: return ScriptedPushClient.Status(401);
            case EgressFault.RateLimited: return ScriptedPushClient.Status(429);
            default:
                await Task.Delay(Timeout, fleet.Time, cancel);
                return new PushAnswer(PushOutcome.Unknown, 0, default, "timeout") { Failure = EndpointFaults.Timeout };
        }
    }
}

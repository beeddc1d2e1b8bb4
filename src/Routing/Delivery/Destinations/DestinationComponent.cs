using Weir.Protocol.Fragments;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>What destinations share, whatever they push: they configure the delivery path and say how its lanes
/// do.</summary>
/// <remarks>Endpoints that did not change keep client and writers over a reload.</remarks>
/// <param name="writers">Push to its endpoints what all nodes of a cluster collect; null where this node does
/// not.</param>
/// <param name="isUndefined">Whether a destination's fragments go to a cluster in which no live writer has endpoints
/// for it; null: there is no cluster.</param>
public abstract class DestinationComponent<TOptions, TEndpoint>(
    IComponentHost host, NodeDelivery delivery, IClusterWriters? writers, Func<string, bool>? isUndefined)
    : Component<TOptions>(host)
    where TOptions : class
    where TEndpoint : class, IEndpointOptions
{
    // Presence takes some seconds after a start: one look that finds no writer means nothing.
    private const int UndefinedLooksMin = 2;

    /// <summary>A lane that is throttled for longer is shown.</summary>
    private static readonly TimeSpan LagMax = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan HealthEvery = TimeSpan.FromSeconds(10);

    private readonly EndpointHistory _history = new(host.Id, delivery.Positions);
    private readonly EndpointSuccession _succession = new(host.Id, delivery.Positions);
    private readonly List<(TEndpoint Options, EndpointSettings Settings)> _endpoints = [];
    private int _undefinedLooks;

    protected NodeDelivery Delivery { get; } = delivery;

    private protected TwinEndpoints Twins { get; } = new(host.Id, delivery.Positions);

    /// <summary>Whether what waits under a former name of an endpoint is found again.</summary>
    private protected bool RemembersNames { get; set; } = true;

    private protected virtual string TooManyTenants =>
        "it has as many tenants as max_tenants allows: entries of further ones go to the endpoint's own tenant; "
        + "see which lines choose them (stage.tenant), or raise max_tenants";

    /// <summary>What is sent here goes to writers of a cluster, which have the endpoints.</summary>
    protected bool IsInCluster => isUndefined is not null;

    /// <summary>This node pushes what all nodes of a cluster collect.</summary>
    protected bool IsClusterWriter => writers is not null && IsInCluster;

    /// <summary>The lanes of the component.</summary>
    public override object? Status => Lanes.ToList();

    private IEnumerable<LaneStatus> Lanes =>
        Delivery.Lanes.Concat(writers?.Lanes ?? []).Where(lane => lane.Lane.Destination == Id);

    /// <summary>Endpoints that let nobody read are asked again at once.</summary>
    public override void Reloaded()
    {
        foreach (var (_, settings) in _endpoints) settings.Lookup?.TurnOn();
    }

    public override async Task RunAsync(CancellationToken cancel)
    {
        for (var said = ""; ; await Task.Delay(CommonPeriod.Rest(HealthEvery, Time), Time, cancel))
        {
            var (state, message) = Look();
            if (message == said) continue;
            said = message;
            Host.Report(state, message);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        if (writers is not null) await writers.RemoveAsync(Id, CancellationToken.None);
        await Delivery.RemoveAsync(Id, CancellationToken.None);
        foreach (var (_, settings) in _endpoints) Close(settings);
        _endpoints.Clear();
        await base.DisposeAsync();
    }

    /// <summary>Makes the settings and the client of an endpoint; name and host are set by the caller.</summary>
    protected abstract EndpointSettings Open(TEndpoint endpoint, string name, string host);

    /// <summary>Takes over endpoints, then what the destination does before them.</summary>
    protected async ValueTask ApplyAsync(
        IReadOnlyList<TEndpoint> all, Func<IReadOnlyList<EndpointSettings>, DestinationSettings> settingsOf)
    {
        var before = _endpoints.ToArray();
        var endpoints = all.Select(endpoint =>
        {
            var former = RemembersNames ? _history.FormerNamesOf(endpoint, all) : [];
            var known = before.FirstOrDefault(one => one.Options.Url == endpoint.Url
                && OptionEquality.AreEqual(one.Options, endpoint) && one.Settings.FormerNames.SequenceEqual(former));
            var host = HttpAddress.Parse(endpoint.Url).Authority;
            return (Options: endpoint, Settings: known.Settings
                ?? Open(endpoint, EndpointName.Of(endpoint), host) with { FormerNames = former });
        }).ToArray();

        var settings = settingsOf([.. endpoints.Select(one => one.Settings)]);
        if (RemembersNames)
        {
            _history.Note(all);
            settings = settings with
            {
                Successors = _succession.Apply([.. all.Select(one => ((IEndpointOptions)one, GetAccount(one)))]),
            };
        }

        await Delivery.ApplyAsync(Id, settings);
        if (writers is not null) await writers.ApplyAsync(Id, settings);
        _endpoints.Clear();
        _endpoints.AddRange(endpoints);
        foreach (var (_, former) in before)
            if (!endpoints.Any(one => ReferenceEquals(one.Settings, former))) Close(former);
    }

    /// <returns>As <see cref="EndpointAccount"/> hashes it; null: unknown, so no backlog is inherited.</returns>
    private protected virtual long? GetAccount(TEndpoint endpoint) => null;

    /// <exception cref="ComponentException">This node delivers through RabbitMQ.</exception>
    private protected void RejectOverBroker(string option)
    {
        if (!Delivery.UsesBroker) return;
        throw new ComponentException(
            $"{option} is not supported over RabbitMQ; remove it, or use a fleet of writers (`weir cluster create`)");
    }

    private static void Close(EndpointSettings settings)
    {
        settings.Client.Dispose();
        settings.Lookup?.Query.Dispose();
    }

    private (HealthState State, string Message) Look()
    {
        if (Delivery.IsHeld(Id) && Events.HeldSources.IsLeftOut(Id))
        {
            return (HealthState.Degraded, "it has no endpoint, so what comes here is dropped and counted, and the "
                + "other destinations of its sources go on; give it one, or take it out of forward_to");
        }

        if (Trouble() is { } trouble) return (HealthState.Unhealthy, trouble);
        if (Lanes.FirstOrDefault(lane => lane.State == LaneState.Throttled && lane.OldestAge >= LagMax) is { } late)
        {
            return (HealthState.Degraded,
                $"{NameOf(late)}: it lags more than {LagMax.TotalMinutes:0} minutes behind; {late.LastError}");
        }

        if (Delivery.HasTooManyTenants(Id)) return (HealthState.Degraded, TooManyTenants);
        return Delivery.Cardinality.FirstOrDefault(IsExploding) is { } label
            ? (HealthState.Degraded,
                $"the label {label.Label} has more than {label.ValuesMax} values, and each makes streams of its own; "
                + "move it to structured metadata: action = \"demote\" in cardinality_guard")
            : (HealthState.Healthy, "delivering");
    }

    /// <summary>Where the guard only warns, somebody has to act.</summary>
    private bool IsExploding(LabelCardinality label) =>
        label.Destination == Id && label is { IsOverBudget: true, Action: CardinalityAction.Warn };

    private static string NameOf(LaneStatus lane) =>
        lane.Lane.Endpoint + (lane.Lane.Tenant.Length > 0 ? $", tenant {lane.Lane.Tenant}" : "");

    private string? Trouble()
    {
        if (Delivery.IsHeld(Id))
        {
            return "it has no endpoint, so its sources wait unless they have another destination; give it one, or "
                + "let this node join a cluster (`weir cluster join`, or --cluster.broker); nothing is lost";
        }

        _undefinedLooks = isUndefined?.Invoke(Id) ?? false ? _undefinedLooks + 1 : 0;
        if (_undefinedLooks >= UndefinedLooksMin)
        {
            return "no live writer of the cluster has endpoints for this destination, so its fragments wait; start a "
                + "writer whose configuration gives it some; nothing is lost";
        }

        foreach (var lane in Lanes)
        {
            if (TroubleOf(lane) is { } trouble) return $"{NameOf(lane)}: {trouble}";
        }

        return null;
    }

    private static string? TroubleOf(LaneStatus lane) => lane.State switch
    {
        LaneState.Misconfigured => $"{lane.LastError}; nothing is lost",
        LaneState.Retrying when Carrier.Of(lane.Lane) is { NamesRemedy: true } => $"{lane.LastError}; nothing is lost",
        LaneState.Retrying => $"{lane.LastError}; see whether the endpoint runs and what its log says; "
            + $"{FragmentKinds.ContentOf(lane.Lane.Destination)} wait in the spool until it answers",
        LaneState.Orphaned when lane.BacklogFragments > 0 && Carrier.Of(lane.Lane) is { } carrier =>
            $"{lane.BacklogFragments} fragments wait for {carrier.WhenGone}",
        LaneState.Orphaned when lane.BacklogFragments > 0 =>
            $"this endpoint is no longer configured, and {lane.BacklogFragments} fragments wait for it; "
            + "`weir status` shows how to move or discard them",
        _ when lane.RefusedLately > 0 =>
            $"{lane.LastRefusal}: weir deadletters lists them with the answers",
        _ => null,
    };
}

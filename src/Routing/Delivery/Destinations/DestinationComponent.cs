using Weir.Protocol.Fragments;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;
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
    // Presence takes some seconds after a start: a short time without a writer means nothing.
    private static readonly TimeSpan UndefinedMin = TimeSpan.FromSeconds(5);

    /// <summary>A lane that is throttled for longer is shown.</summary>
    private static readonly TimeSpan LagMax = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan HealthEvery = TimeSpan.FromSeconds(10);

    private readonly EndpointHistory _history = new(host.Id, delivery.Positions);
    private readonly EndpointSuccession _succession = new(host.Id, delivery.Positions);
    private readonly List<OpenEndpoint> _endpoints = [];
    private (string? Collecting, string? Otherwise) _roleWarnings;
    private bool _hasCollected;
    private long? _undefinedSince;

    protected NodeDelivery Delivery { get; } = delivery;

    private protected TwinEndpoints Twins { get; } = new(host.Id, delivery.Positions);

    /// <summary>Whether what waits under a former name of an endpoint is found again.</summary>
    private protected bool RemembersNames { get; set; } = true;

    private protected virtual string TooManyTenants =>
        "max_tenants is reached: entries of additional tenants go to the default tenant, or become dead letters if "
        + "tenant entries or tenant_label are used; check stage.tenant and tenant_label, or raise max_tenants";

    /// <summary>What is sent here goes to writers of a cluster, which have the endpoints.</summary>
    protected bool IsInCluster => isUndefined is not null;

    /// <summary>This node pushes what all nodes of a cluster collect.</summary>
    protected bool IsClusterWriter => writers is not null && IsInCluster;

    /// <summary>The lanes of the component.</summary>
    public override object? Status => Lanes.ToList();

    internal ISettingFiles Files { get; init; } = new NoSettingFiles();

    private TenantDirectory Tenants =>
        field ??= new(Files, new TenantRetries(Files, () => Lanes, Delivery.Pauses), PublishAsync, Time);

    private IEnumerable<LaneStatus> Lanes =>
        Delivery.Lanes.Concat(writers?.Lanes ?? []).Where(lane => lane.Lane.Destination == Id);

    /// <summary>Endpoints that let nobody read are asked again at once.</summary>
    public override void Reloaded()
    {
        foreach (var (_, settings, _) in _endpoints)
        {
            settings.Lookup?.TurnOn();
            foreach (var tenant in settings.Tenants?.Current.Entries.Values ?? []) tenant.Lookup?.TurnOn();
        }
    }

    public override Task RunAsync(CancellationToken cancel)
    {
        var said = "";
        return Tenants.RunAsync(HealthEvery, ReportHealth, cancel);

        void ReportHealth()
        {
            var (state, message) = Look();
            if (message == said) return;
            said = message;
            Host.Report(state, message);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        // In this order, because a writer's own last lines can go through its own endpoints.
        await Delivery.RemoveAsync(Id, CancellationToken.None);
        if (writers is not null) await writers.RemoveAsync(Id, CancellationToken.None);
        foreach (var (_, settings, _) in _endpoints) Close(settings);
        _endpoints.Clear();
        await base.DisposeAsync();
    }

    /// <summary>Makes the settings and the client of an endpoint; name and host are set by the caller.</summary>
    protected abstract EndpointSettings Open(TEndpoint endpoint, string name, string host);

    /// <summary>Takes over endpoints, then what the destination does before them.</summary>
    protected async ValueTask ApplyAsync(
        IReadOnlyList<TEndpoint> all, Func<IReadOnlyList<EndpointSettings>, DestinationSettings> settingsOf)
    {
        if (all.Any(endpoint => SplitTenants(endpoint).Tenants.Others == OtherTenants.Skip))
            RejectOverBroker("other_tenants = \"skip\"");
        var before = _endpoints.ToArray();
        var endpoints = all.Select(endpoint =>
        {
            var former = RemembersNames ? _history.FormerNamesOf(endpoint, all) : [];
            var (shared, tenants) = SplitTenants(endpoint);
            return before.FirstOrDefault(one => one.Options.Url == endpoint.Url
                    && OptionEquality.AreEqual(one.Options, shared) && one.Settings.FormerNames.SequenceEqual(former)
                    && (one.Tenants is not null) == tenants.IsSelective)
                ?? Open(shared, former, tenants.IsSelective);
        }).ToArray();

        var settings = settingsOf([.. endpoints.Select(one => one.Settings)]);
        if (RemembersNames)
        {
            _history.Note(all);
            settings = settings with
            {
                Successors = _succession.Apply(
                    [.. all.Select(one => ((IEndpointOptions)one, GetAccount(one)))],
                    all.Where(one => !SplitTenants(one).Tenants.SendsOthers)),
            };
        }

        await Tenants.ApplyAsync(settings,
        [
            .. endpoints.Zip(all).Where(one => one.First.Tenants is not null)
                .Select(one => (one.First.Tenants!, SplitTenants(one.Second).Tenants)),
        ]);
        _endpoints.Clear();
        _endpoints.AddRange(endpoints);
        foreach (var (_, former, _) in before)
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

    /// <summary>Warns about settings that have no effect in this node's role, in the log and in its health.</summary>
    private protected void CheckRole(TOptions options)
    {
        if (!IsInCluster || Delivery.UsesBroker) return;
        var before = _roleWarnings;
        _roleWarnings = (Find(collects: true), Find(collects: false));
        if (_roleWarnings != before && _roleWarnings.Collecting is { } warning)
            Log.Write(LogSeverity.Warn, Id, warning);

        string? Find(bool collects) =>
            IsClusterWriter ? RoleWarnings.FindOnWriter(options, collects) : RoleWarnings.FindOnHost(options);
    }

    /// <summary>Separates the tenant entries, which can change without restarting the endpoint's writers.</summary>
    private protected virtual (TEndpoint Shared, EndpointTenantOptions Tenants) SplitTenants(TEndpoint endpoint) =>
        (endpoint, EndpointTenantOptions.None);

    /// <returns>The clients for a tenant's pushes and queries; null where it uses the endpoint's.</returns>
    private protected virtual (LazyClient<IPushClient>?, LazyClient<ILogQuery>?) CreateClients(
        TEndpoint endpoint, TenantOptions tenant) => default;

    private OpenEndpoint Open(TEndpoint endpoint, IReadOnlyList<string> formerNames, bool isSelective)
    {
        var host = HttpAddress.Parse(endpoint.Url).Authority;
        var settings = Open(endpoint, EndpointName.Of(endpoint), host) with { FormerNames = formerNames };
        if (!isSelective) return new OpenEndpoint(endpoint, settings, null);
        var tenants = new EndpointTenants(settings, tenant => CreateClients(endpoint, tenant));
        return new OpenEndpoint(endpoint, tenants.Endpoint, tenants);
    }

    private async ValueTask PublishAsync(DestinationSettings settings)
    {
        await Delivery.ApplyAsync(Id, settings);
        if (writers is not null) await writers.ApplyAsync(Id, settings);
    }

    private static void Close(EndpointSettings settings)
    {
        settings.Tenants?.Clear();
        settings.Client.Dispose();
        settings.Lookup?.Query.Dispose();
    }

    private (HealthState State, string Message) Look()
    {
        if (Delivery.IsHeld(Id) && Events.HeldSources.IsLeftOut(Id))
        {
            return (HealthState.Degraded, "it has no endpoint, so its data is dropped and counted while other "
                + "destinations continue; add an endpoint, or remove it from forward_to");
        }

        // A host may share the writers' configuration without having their files.
        if (Tenants.BrokenFile is { } file && (IsClusterWriter || !IsInCluster))
        {
            return file.Tenants is null
                ? (HealthState.Unhealthy,
                    $"tenants_file {file.Problem}; fix the file: its tenants' data stays in the spool")
                : (HealthState.Degraded, $"tenants_file {file.Problem}; fix the file: its last valid version is used");
        }

        if (Trouble() is { } trouble) return (HealthState.Unhealthy, trouble);
        if (Lanes.FirstOrDefault(lane => lane.State == LaneState.Throttled && lane.OldestAge >= LagMax) is { } late)
        {
            return (HealthState.Degraded,
                $"{NameOf(late)}: delivery is more than {LagMax.TotalMinutes:0} minutes behind; {late.LastError}");
        }

        if (Delivery.HasTooManyTenants(Id)) return (HealthState.Degraded, TooManyTenants);
        return Delivery.Cardinality.FirstOrDefault(IsExploding) is { } label
            ? (HealthState.Degraded,
                $"the label {label.Label} has more than {label.ValuesMax} values, and each creates new streams; move "
                + "it to structured metadata: action = \"demote\" in cardinality_guard")
            : FindRoleWarning() is { } warning ? (HealthState.Degraded, warning)
            : (HealthState.Healthy, "delivering");
    }

    private string? FindRoleWarning()
    {
        if (_roleWarnings.Otherwise is null) return null;
        _hasCollected = _hasCollected || Delivery.Lanes.Any(lane => lane.Lane.Destination == Id);
        return _hasCollected ? _roleWarnings.Collecting : _roleWarnings.Otherwise;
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
            return "it has no endpoint, so its sources are blocked unless they have another destination; add an "
                + "endpoint, or join a cluster (`weir cluster join`, or --cluster.broker); nothing is lost";
        }

        _undefinedSince = isUndefined?.Invoke(Id) ?? false ? _undefinedSince ?? Time.GetTimestamp() : null;
        if (_undefinedSince is { } since && Time.GetElapsedTime(since) >= UndefinedMin)
        {
            return DestinationMatch.NoWriter
                + " of the cluster has endpoints for this destination, so its data is buffered; start a writer that "
                + "has endpoints for it; nothing is lost";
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
        LaneState.Retrying => $"{lane.LastError}; check that the endpoint is running, and read its log; "
            + $"{FragmentKinds.ContentOf(lane.Lane.Destination)} stay in the spool until it recovers",
        LaneState.Orphaned when lane.BacklogFragments > 0 && Carrier.Of(lane.Lane) is { } carrier =>
            $"a backlog of {Amount.Of(lane.BacklogFragments, "fragment")} is waiting for {carrier.WhenGone}",
        LaneState.Orphaned when lane.BacklogFragments > 0 =>
            "this endpoint is no longer configured, but has a backlog of "
            + $"{Amount.Of(lane.BacklogFragments, "fragment")}; `weir status` shows how to move or discard it",
        _ when lane.RefusedLately > 0 =>
            $"{lane.LastRefusal}: weir deadletters lists them with the responses",
        _ => null,
    };

    /// <param name="Options">Without the tenant entries.</param>
    private sealed record OpenEndpoint(TEndpoint Options, EndpointSettings Settings, EndpointTenants? Tenants);
}

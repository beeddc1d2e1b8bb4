using Weir.Protocol.Fragments;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Delivery.Successes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>The base class of destinations for all signals. It configures the delivery path, and reports the health of
/// the destination's lanes.</summary>
/// <remarks>An endpoint that a reload does not change keeps its client and its lane writers.</remarks>
/// <param name="writers">Pushes the data of all nodes of a cluster to this component's endpoints; null if this node is
/// not a writer.</param>
/// <param name="isUndefined">Returns whether no live writer of the cluster has endpoints for a destination. Null if the
/// node is not in a cluster.</param>
public abstract class DestinationComponent<TOptions, TEndpoint>(
    IComponentHost host, NodeDelivery delivery, IClusterWriters? writers, Func<string, bool>? isUndefined)
    : Component<TOptions>(host), ILoadedOptions
    where TOptions : class
    where TEndpoint : class, IEndpointOptions
{
    private const int NodeNamesMax = 10;

    // Writers take some seconds to announce themselves after a start, so a short time without one is not reported.
    private static readonly TimeSpan UndefinedMin = TimeSpan.FromSeconds(5);

    /// <summary>A throttled lane whose oldest data is at least this old causes a warning.</summary>
    private static readonly TimeSpan LagMax = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan HealthEvery = TimeSpan.FromSeconds(10);

    private readonly EndpointHistory _history = new(host.Id, delivery.Positions);
    private readonly EndpointSuccession _succession = new(host.Id, delivery.Positions);
    private readonly List<OpenEndpoint> _endpoints = [];
    private readonly UnusedRoutes _unusedRoutes = new(host.Time);
    private TOptions? _fleetOptions;
    private Fault? _roleWarning;
    private bool _hasCollected;
    private long? _undefinedSince;

    protected NodeDelivery Delivery { get; } = delivery;

    private protected TwinEndpoints Twins { get; } = new(host.Id, delivery.Positions);

    /// <summary>Whether an endpoint takes over the backlog that is stored under its former names.</summary>
    private protected bool RemembersNames { get; set; } = true;

    private protected virtual Fault TooManyTenants => DestinationFaults.TooManyTenants.Create();

    /// <summary>Whether data sent to this component goes to the writers of a cluster, which have the
    /// endpoints.</summary>
    protected bool IsInCluster => isUndefined is not null;

    /// <summary>Whether this node is a writer, which pushes the data of all nodes of its cluster.</summary>
    protected bool IsClusterWriter => writers is not null && IsInCluster;

    /// <summary>The lanes of the component.</summary>
    public override object? Status => Lanes.Select(lane => lane.ForOutput()).ToList();

    internal ISettingFiles Files { get; init; } = new NoSettingFiles();

    IEnumerable<object> ILoadedOptions.LoadedOptions => Tenants.FileEntries;

    private TenantDirectory Tenants =>
        field ??= new(Files, new TenantRetries(Files, () => Lanes, Delivery.Pauses), PublishAsync, Time);

    private IEnumerable<LaneStatus> Lanes =>
        Delivery.Lanes.Concat(writers?.Lanes ?? []).Where(lane => lane.Lane.Destination == Id);

    /// <summary>Retries the lanes that an endpoint has rejected as misconfigured, because a secret file may have
    /// changed.</summary>
    public override void Reloaded()
    {
        foreach (var lane in Lanes.Where(lane => lane.State == LaneState.Misconfigured))
            Delivery.Pauses.Retry(LanePauses.IdOf(lane.Lane));
        foreach (var (_, settings, _) in _endpoints)
        {
            settings.Lookup?.TurnOn();
            foreach (var tenant in settings.Tenants?.Current.Entries.Values ?? []) tenant.Lookup?.TurnOn();
        }
    }

    public override async Task RunAsync(CancellationToken cancel)
    {
        Fault[]? reported = null;
        Delivery.Successes.Tested += Tenants.Wake;
        try
        {
            await Tenants.RunAsync(HealthEvery, ReportHealth, cancel);
        }
        finally
        {
            Delivery.Successes.Tested -= Tenants.Wake;
        }

        void ReportHealth()
        {
            Fault[] faults = [.. FindFaults().OfType<Fault>()];
            if (reported is not null && faults.SequenceEqual(reported)) return;
            reported = faults;
            Host.Report(faults, "delivering");
        }
    }

    public override async ValueTask DisposeAsync()
    {
        // Remove the local delivery first, because a writer's own last lines can go through its own endpoints.
        await Delivery.RemoveAsync(Id, CancellationToken.None);
        if (writers is not null) await writers.RemoveAsync(Id, CancellationToken.None);
        foreach (var (_, settings, _) in _endpoints) Close(settings);
        _endpoints.Clear();
        await base.DisposeAsync();
    }

    /// <summary>Creates the settings and the client of an endpoint, with the name and host that the caller
    /// gives.</summary>
    protected abstract EndpointSettings Open(TEndpoint endpoint, string name, string host);

    /// <summary>Applies the configured endpoints, and then the destination settings that <paramref name="settingsOf"/>
    /// builds from them.</summary>
    protected async ValueTask ApplyAsync(
        IReadOnlyList<TEndpoint> all, Func<IReadOnlyList<EndpointSettings>, DestinationSettings> settingsOf)
    {
        if (all.Any(endpoint => SplitTenants(endpoint).Tenants.Others == OtherTenants.Skip))
            RejectOverBroker("other_tenants = \"skip\"");
        var before = _endpoints.ToArray();
        var endpoints = all.Select((endpoint, index) =>
        {
            var former = RemembersNames ? _history.FormerNamesOf(endpoint, all) : [];
            var (shared, tenants) = SplitTenants(endpoint);
            return before.FirstOrDefault(one => one.Options.Url == endpoint.Url
                    && OptionEquality.AreEqual(one.Options, shared) && one.Settings.FormerNames.SequenceEqual(former)
                    && (one.Tenants is not null) == tenants.IsSelective)
                ?? Open(shared, CreateUrl(all, index), former, tenants.IsSelective);
        }).ToArray();

        var settings = settingsOf([.. endpoints.Select(one => one.Settings)]) with
        {
            Routes = EndpointRoutes.Create(all),
        };
        if (RemembersNames)
        {
            Delivery.Successes.Configure(Id, endpoints.Where(open => open.Settings.Url is not null)
                .Select(open => (open.Settings.Url!, EndpointName.AddressOf(open.Options))));
            _history.Note(all);
            settings = settings with
            {
                Successors = _succession.Apply(
                    [.. all.Select(one => ((IEndpointOptions)one, GetAccount(one)))],
                    all.Where(one => !SplitTenants(one).Tenants.SendsOthers),
                    endpoint => GetTenantlessAccount((TEndpoint)endpoint)),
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

    /// <returns>The <see cref="EndpointAccount"/> hash of the endpoint. Null if it is unknown, in which case no backlog
    /// is inherited.</returns>
    private protected virtual long? GetAccount(TEndpoint endpoint) => null;

    /// <returns>The account hash that the endpoint would have without its tenant; null if it would still send a tenant
    /// header.</returns>
    private protected virtual long? GetTenantlessAccount(TEndpoint endpoint) => null;

    /// <exception cref="ComponentException">This node delivers through RabbitMQ.</exception>
    private protected void RejectOverBroker(string option)
    {
        if (!Delivery.UsesBroker) return;
        throw new ComponentException(
            $"{option} is not supported over RabbitMQ; remove it, or use a fleet of writers (`weir cluster create`)");
    }

    /// <exception cref="ComponentException">An endpoint has a route that this fleet cannot follow.</exception>
    private protected void CheckRoutes(IReadOnlyList<TEndpoint> endpoints)
    {
        if (endpoints.All(endpoint => endpoint.Match is null)) return;

        RejectOverBroker("match");
        var outdated = writers?.ListNodesWithoutRoutes() ?? [];
        if (outdated.Count == 0) return;

        var more = outdated.Count > NodeNamesMax ? $" and {outdated.Count - NodeNamesMax} more" : "";
        throw new ComponentException(
            $"match needs an upgrade of {string.Join(", ", outdated.Take(NodeNamesMax))}{more}, which cannot follow "
            + "routes; if a node is gone for good, remove it with `weir cluster forget`");
    }

    /// <summary>Warns about settings that have no effect in this node's role, in the log and in its health.</summary>
    private protected void CheckRole(TOptions options)
    {
        if (!IsInCluster || Delivery.UsesBroker) return;
        Volatile.Write(ref _fleetOptions, options);
        if (IsClusterWriter) LogRoleWarning(RoleWarnings.FindOnWriter(options, collects: true));
    }

    /// <summary>Separates the tenant entries and removes the route. Both can change without restarting the endpoint's
    /// writers.</summary>
    private protected virtual (TEndpoint Shared, EndpointTenantOptions Tenants) SplitTenants(TEndpoint endpoint) =>
        (endpoint, EndpointTenantOptions.None);

    /// <returns>The clients for a tenant's pushes and queries; null where it uses the endpoint's.</returns>
    private protected virtual (LazyClient<IPushClient>?, LazyClient<ILogQuery>?) CreateClients(
        TEndpoint endpoint, TenantOptions tenant) => default;

    private protected virtual IEnumerable<Fault> FindGuardFaults() => [];

    private KnownUrl? CreateUrl(IReadOnlyList<TEndpoint> all, int index)
    {
        var endpoint = all[index];
        if (!endpoint.VerifyReceiver) return null;

        // An unnamed endpoint is identified by its position, as long as no endpoint is added or removed.
        var identity = endpoint.Name.Length > 0 ? endpoint.Name : $"{EndpointName.Reserved}{index}/{all.Count}";
        return KnownUrl.Create(Delivery.Successes, HttpAddress.Parse(endpoint.Url), FragmentKinds.Of(Id)) with
        {
            EndpointKey = KnownUrl.Hash($"{Id} {identity}"),
            Lane = LanePauses.IdOf(Id, EndpointName.Of(endpoint), tenant: ""),
        };
    }

    private OpenEndpoint Open(TEndpoint endpoint, KnownUrl? known, IReadOnlyList<string> formerNames, bool isSelective)
    {
        var url = HttpAddress.Parse(endpoint.Url);
        var settings = Open(endpoint, EndpointName.Of(endpoint), url.Authority) with
        {
            FormerNames = formerNames, Url = known,
        };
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

    private IEnumerable<Fault?> FindFaults()
    {
        // Report a broken tenants file only on nodes that push. A host may have the configuration without the file.
        if (Tenants.BrokenFile is { } file && (IsClusterWriter || !IsInCluster))
        {
            var isUnusable = file.Tenants is null;
            yield return (isUnusable ? DestinationFaults.TenantsFileUnusable : DestinationFaults.TenantsFileStale)
                .Create().With("error", file.Problem);
        }

        if (IsClusterWriter || !IsInCluster) yield return Tenants.Note;
        yield return FindDeliveryFault();
        foreach (var fault in FindUnverified()) yield return fault;
        if (Delivery.FindFullTenants(Id) is { } tenants)
        {
            var lowered = tenants.ReachedLimit?.CreateFault("tenants", "the data of further ones is not delivered");
            yield return lowered ?? TooManyTenants;
        }

        foreach (var label in Delivery.Cardinality.Where(IsExploding))
            yield return DestinationFaults.HighCardinality.Create(label.Label).With("limit", label.ValuesMax);
        foreach (var fault in FindGuardFaults()) yield return fault;
        foreach (var fault in FindUnusedRoutes()) yield return fault;
        yield return FindRoleWarning();
    }

    private List<Fault> FindUnusedRoutes()
    {
        var settings = Delivery.Destinations.FirstOrDefault(destination => destination.Id == Id).Settings;
        if (settings is null || (IsInCluster && !IsClusterWriter)) return [];

        return _unusedRoutes.Review(settings, endpoint => IsClusterWriter
            ? writers!.FindBacklog(Id, endpoint)
            : Lanes.Where(lane => lane.Lane.Endpoint == endpoint).Max(lane => (bool?)(lane.BacklogFragments > 0)));
    }

    private IEnumerable<Fault> FindUnverified()
    {
        if (IsInCluster && !IsClusterWriter) yield break;
        var endpoints = Delivery.Destinations.Where(destination => destination.Id == Id)
            .SelectMany(destination => destination.Settings.Endpoints);
        foreach (var endpoint in endpoints)
        {
            var facts = endpoint.Url?.History.Read(endpoint.Url);
            if (facts?.IsUnverified != true) continue;
            var fault = ReceiverProbe.ReportAcceptsAnything(endpoint);
            var isNote = facts.Value.IsExempt && !endpoint.Url!.IsRoot;
            yield return isNote ? fault with { Level = FaultLevel.Note } : fault;
        }
    }

    private Fault? FindRoleWarning()
    {
        var options = Volatile.Read(ref _fleetOptions);
        if (options is null) return null;
        if (IsClusterWriter)
        {
            _hasCollected = _hasCollected || Delivery.Lanes.Any(lane => lane.Lane.Destination == Id);
            return RoleWarnings.FindOnWriter(options, _hasCollected);
        }

        // Warn of ignored host settings only once the writers' endpoints are known, because it depends on those.
        var routes = Delivery.GetWriterRoutes(Id);
        var warning = routes.Count == 0 ? null : RoleWarnings.ListOnHost(options, routes).FirstOrDefault();
        LogRoleWarning(warning);
        return warning;
    }

    private void LogRoleWarning(Fault? warning)
    {
        if (warning?.Level == FaultLevel.Warning && warning != _roleWarning)
            Log.Write(LogSeverity.Warn, Id, warning.Message);
        _roleWarning = warning;
    }

    /// <summary>Whether a label is over its limit while the guard only warns, so that an operator has to act.</summary>
    private bool IsExploding(LabelCardinality label) =>
        label.Destination == Id && label is { IsOverBudget: true, Action: CardinalityAction.Warn };

    private Fault? FindDeliveryFault()
    {
        if (Delivery.IsHeld(Id))
        {
            return Events.HeldSources.IsLeftOut(Id)
                ? DestinationFaults.LeftOut.Create() : DestinationFaults.NoEndpoint.Create();
        }

        _undefinedSince = isUndefined?.Invoke(Id) ?? false ? _undefinedSince ?? Time.GetTimestamp() : null;
        if (_undefinedSince is { } since && Time.GetElapsedTime(since) >= UndefinedMin)
            return DestinationFaults.NoWriter.Create();
        return Lanes.MaxBy(GetLevel) is { } lane && GetLevel(lane) is { } level
            ? LaneErrors.Summarize(lane, level) : null;
    }

    private static FaultLevel? GetLevel(LaneStatus lane) => lane switch
    {
        { State: LaneState.Retrying, RefusedLately: 0 } when LaneErrors.IsFirstFailure(lane.Fault) => null,
        { State: LaneState.Idle or LaneState.Sending, RefusedLately: > 0, Fault.Level: FaultLevel.Warning } =>
            FaultLevel.Warning,
        { State: LaneState.Misconfigured or LaneState.Retrying } or { RefusedLately: > 0 }
            or { State: LaneState.Orphaned, BacklogFragments: > 0 } => FaultLevel.Error,
        { State: LaneState.Throttled, Trend: not LagTrend.CatchingUp } when lane.OldestAge >= LagMax =>
            FaultLevel.Warning,
        _ => null,
    };

    /// <param name="Options">The endpoint's options, without its tenant entries.</param>
    private sealed record OpenEndpoint(TEndpoint Options, EndpointSettings Settings, EndpointTenants? Tenants);
}

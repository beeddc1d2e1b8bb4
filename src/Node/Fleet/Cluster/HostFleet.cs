using Akka.Streams;
using Google.Protobuf;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Hosts;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.Cluster;

/// <summary>A host of a cluster: it offers its fragments to the writers, and reports to one of them.</summary>
internal sealed class HostFleet : IFleet, IHostLinkEvents, IAdminRoutes
{
    private static readonly Backoff EnrolmentPause = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(15));

    private readonly Membership _member;
    private readonly FleetSettings _settings;
    private readonly NodeEvents _events;
    private readonly TimeProvider _time;
    private readonly HostSide _side;
    private readonly HostLink _link;
    private readonly LedgerReporter _ledger;
    private readonly FleetLoops _loops;
    private readonly SpareWriters _spares;
    private readonly PathTests _paths;
    private readonly TaskCompletionSource _enrolled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private NodeDelivery? _delivery;
    private volatile FleetDirectory? _told;

    public HostFleet(
        Membership member, FleetSettings settings, LedgerReporter ledger, IMaterializer streams, NodeEvents events,
        TimeProvider time)
    {
        _ledger = ledger;
        (_member, _settings, _events, _time) = (member, settings, events, time);
        _side = new HostSide(member, streams, () => _link!.Trouble?.Fault, events, time, settings.Proxy);
        _link = new HostLink(_side.Calls, _side.Route.Addresses, _side.Route.Refusals, time, Random.Shared);
        _loops = new FleetLoops(new Supervisor("writers", "link", events, time));
        _spares = new SpareWriters(() => member.Addresses, _side.Calls.ProbeAsync, time, Random.Shared);
        _paths = new PathTests(_spares.TestAsync, time, _loops.Stopping);
    }

    public FragmentRoute Route => _side.Route;

    /// <summary>The error that would prevent the host's next start with its configuration, or "". It is sent in the
    /// goodbye message.</summary>
    public string StartError { get; set; } = "";

    /// <inheritdoc cref="WriterAddresses.AllRefused"/>
    public Task AllWritersRefused => _side.Route.Addresses.AllRefused;

    public IEnumerable<string> OwnEndpoints => HostSide.OwnEndpointsOf(_delivery!)
        .Union(_side.Route.DeclaredEndpoints).Take(OfferLimits.OwnEndpointsMax);

    public ClusterLinks Attach(NodeDelivery delivery)
    {
        _delivery = delivery;
        delivery.ReadAllowedTenants = () => _member.ReadGrant() is { } grant ? [.. grant.Tenants] : [];
        _side.Route.Declared += () => _link.Greet(this);
        var linked = _events.Metrics.Gauge("weir_fleet_linked", "1 while this host has a link to a writer.").With();
        _events.Metrics.OnCollect(() => linked.Set(_link.Trouble is null ? 1 : 0));
        return new ClusterLinks(_link)
        {
            Id = _member.Id, Name = _settings.NodeName, Roles = [NodeSelf.Agent], IsLinked = true,
            Supervisors = [_loops.Supervisor], Routes = [this], Troubles = FindTroubles, PathTests = _paths,
            IsCutOff = () => _link.Trouble is not null,
            IsUndefined = destination => _link.Trouble is null && _told is { } told
                && _side.Route.Match(destination, told.Endpoints).Count == 0,
            Amend = state =>
            {
                NameEndpoints(state);
                (state.Ledger, state.KeyFingerprint) = (_ledger.Poll(), _member.SavedFingerprint);
            },
            Front = new OperatorProxy(_side.Calls, _side.Route.Addresses).HandleAsync,
        };
    }

    public Task StartAsync(ClusterPart node, CancellationToken stop)
    {
        _loops.Start("directory", cancel => _side.FollowAsync(_delivery!, _time, cancel));
        _loops.Start("link", async cancel =>
        {
            await EnrolAsync(cancel);
            _enrolled.TrySetResult();
            await _link.RunAsync(this, cancel);
        });
        _loops.Start("writer search", cancel => _side.SearchAsync(_time, cancel));
        _loops.Start("spare writers", _spares.RunAsync);
        if (_settings.HasToken) _loops.Start("token", WatchTokenAsync);
        return Task.CompletedTask;
    }

    /// <summary>Maps the fleet routes for requests that carry no operator token. Most of them answer with 403 on a
    /// host.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        RequestDelegate refuse = context => AdminServer.TextAsync(context, StatusCodes.Status403Forbidden,
            "this node is a host: use a writer, or set a token from `weir cluster token --operator` in "
            + AdminToken.Variable);
        routes.Map("/api/v1/hosts/{**rest}", refuse);
        routes.Map("/api/v1/tokens/{**rest}", refuse);
        routes.Map("/api/v1/history", refuse);
        routes.MapPost(CheckReport.FleetRoute, refuse);
        routes.Map("/api/v1/tenants/{name}/limit", refuse);
        routes.MapPost(CheckReport.HostRoute, CheckOwnPathsAsync).Describe(static () => new(
            "checkOwnPaths", "Test this host's paths to the writers", typeof(CheckReport)));
    }

    public void TakeDirectory(FleetDirectory directory, string writer, bool isNewLink)
    {
        if (isNewLink)
            _events.Log.Write(LogSeverity.Info, "cluster", "connected to a writer", new LogField("writer", writer));
        _told = directory;
        _side.Learn(directory);
        _spares.Follow(directory);
    }

    public void TakeCertificate(ByteString certificate) => _side.Renew(certificate);

    public ValueTask LeaveAsync()
    {
        _delivery!.IsLastChance |= FindLifetime() == HostLifetime.Ephemeral;
        _events.IsLeaving |= _delivery.IsLastChance;
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        var ledger = await _ledger.ReadFinalAsync();
        var tenantLedger = await _ledger.ReadByTenantAsync();
        if (_delivery is not null) await _link.ConfirmGoodbyeAsync(CreateGoodbye(_delivery, ledger, tenantLedger));
        await _loops.DisposeAsync();
        _side.Dispose();
    }

    /// <summary>Returns the lifetime from the certificate, or from the token if the host is stopped before its
    /// enrolment has finished.</summary>
    private HostLifetime? FindLifetime()
    {
        try
        {
            return _member.ReadGrant()?.Lifetime ?? _settings.ReadTokenIfPresent()?.Lifetime;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null; // EnrolAsync reports an unreadable token
        }
    }

    /// <param name="delivery">Must have stopped, so that its last commit is done.</param>
    private Goodbye CreateGoodbye(NodeDelivery delivery, ByteString ledger, ByteString tenantLedger) => new()
    {
        BacklogBytes = delivery.BytesLeft,
        Ledger = ledger,
        TenantLedger = tenantLedger,
        StartError = StartFailures.Summarize(StartError),
        Remainder = new HostRemainder
        {
            DeadLetters = delivery.SpoolUsage.DeadLetters,
            HeldLines = delivery.Positions.ListComponents().SelectMany(delivery.Positions.List)
                .Sum(position => position.Held?.Count ?? 0),
        },
    };

    private async Task CheckOwnPathsAsync(HttpContext context)
    {
        var startedAt = _time.GetUtcNow();
        var paths = await _paths.RunAsync();
        var reached = paths.Where(path => path.State == PathState.Working).DistinctBy(path => path.Writer).Count();
        await AdminServer.JsonAsync(context, new CheckReport(startedAt, IsRunning: false, Tested: 1, Nodes: 1)
        {
            Summary = [$"Only this host was tested. It reaches {Amount.Of(reached, "writer")}."],
            Groups = PathGroups.Create([new TestedNode(_member.Id, _settings.NodeName) { Paths = paths }], _ => ""),
        });
    }

    private async Task EnrolAsync(CancellationToken cancel)
    {
        for (var failures = 1; !_member.IsEnrolled; failures++)
        {
            try
            {
                await Enroller.EnrolAsync(
                    _member, _settings.ReadToken(), _settings.NodeName, _time, cancel, _settings.Proxy);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                _member.Change(stored => stored.Certificate = ByteString.Empty); // an unsaved certificate is not used
                _link.NoteTrouble(LinkFaults.NotEnrolled.Create().With("error", failure.Message));
                if (failure is EnrolmentException { AreWritersDown: true }) _side.Route.Addresses.NoteAllRefused();
                _side.Route.Refusals.WasRefused(
                    (failure as EnrolmentException)?.Refusal ?? Refusals.Of("not_enrolled", failure.Message), "");
                await Task.Delay(EnrolmentPause.Delay(failures, Random.Shared), _time, cancel);
            }
        }

        _side.Route.Addresses.Replace(_member.Addresses);
    }

    private async Task WatchTokenAsync(CancellationToken cancel)
    {
        await _enrolled.Task.WaitAsync(cancel);
        var watcher = new TokenWatcher(
            _member, _settings, () => _link.Trouble is null,
            () => _side.Learn(_member.Stored.Directory ?? new FleetDirectory()), _events.Log, _time);
        await watcher.RunAsync(cancel);
    }

    /// <summary>Replaces the endpoints in the state with the writers' endpoints, because the host's lines go there
    /// regardless of its own configuration.</summary>
    private void NameEndpoints(NodeState state)
    {
        foreach (var destination in state.Destinations)
        {
            destination.Endpoints.Clear();
            destination.Endpoints.Add(_side.Route.GetRoutes(destination.Id).Select(route => route.Name));
        }
    }

    private IEnumerable<ComponentState> FindTroubles()
    {
        if (_link.Trouble is var (fault, since) && _time.GetUtcNow() - since >= ClusterHealth.GraceMax)
            yield return ComponentState.Create("cluster.writers", fault, since);
        if (_link.Trouble is null && _spares.Note is { } note)
            yield return ComponentState.Create("cluster.spare_writers", note, note.Since!.Value);
        if (_link.Notice is var (notice, noticedAt))
            yield return ComponentState.Create($"cluster.{notice.Reason}", Refusals.ReadFault(notice), noticedAt);
    }
}

using Akka.Actor;
using Akka.Streams;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Node.Fleet.Cluster.Writers;
using Weir.Node.Operate.Tenants;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Foundation.Compatibility;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using LanePause = Weir.Routing.Delivery.Lanes.LanePause;

namespace Weir.Node.Fleet.Cluster;

/// <summary>A writer of a cluster. Assembles the writer's parts, and connects their change events. For its own lines, a
/// writer acts as an ordinary host.</summary>
internal sealed class WriterFleet : IFleet
{
    /// <summary>How long a stop waits for the other writers to confirm this writer's goodbye.</summary>
    private static readonly TimeSpan GoodbyeWithin = TimeSpan.FromSeconds(1);

    private readonly Membership _member;
    private readonly string _name;
    private readonly NodeEvents _events;
    private readonly TimeProvider _time;
    private readonly WriterKeys _keys;
    private readonly WriterAddress _address;
    private readonly HostSide _side;
    private readonly Decisions _decisions;
    private readonly HostInventory _hosts;
    private readonly JournalHealth _journal;
    private readonly JournalDatabase _database;
    private readonly ShardedSlots _slots;
    private readonly WriterCluster _cluster;
    private readonly KnownWriters _known;
    private readonly DecisionSync _sync;
    private readonly TokenRegistry _tokens;
    private readonly RefusedJoins _refusedJoins;
    private readonly WriterDoor _door;
    private readonly HistoryRoutes _history;
    private readonly KeyRotation _rotation;
    private readonly TokenAccess _access;
    private readonly WriterRevisions _revisions;
    private readonly TenantGates _gates;
    private readonly CheckRoutes _check;
    private readonly PeerWatch _peerWatch;
    private readonly OpenLinks _open = new();
    private readonly CancellationTokenSource _leave = new();
    private Attached? _attached;
    private Members? _members;
    private ClusterPart? _node;
    private WriterServer? _server;
    private Task _clustering = Task.CompletedTask;
    private Task _goodbye = Task.CompletedTask;

    /// <param name="actors">The node's own actor system, not that of the cluster.</param>
    /// <exception cref="IOException">A setting cannot be used.</exception>
    public WriterFleet(
        Membership member, FleetSettings settings, ActorSystem actors, NodeEvents events, TimeProvider time)
    {
        (_member, _name, _events, _time) = (member, settings.NodeName, events, time);
        _side = new HostSide(member, actors.Materializer(), DescribeStartup, events, time);
        member.Change(settings.ApplyTo);
        _address = WriterAddress.Of(member.Stored);
        member.Change(stored => stored.Journal = stored.Journal.Length > 0 ? stored.Journal : _address.Advertised);
        _keys = new WriterKeys(member, _side.Calls, events.Log, time);
        _database = JournalDatabase.Of(settings.Database, member);
        _decisions = new Decisions(time);
        _hosts = new HostInventory(_decisions, time) { FindCopy = () => _cluster!.Introductions.Copies.Address };
        _journal = new JournalHealth(_database.Location, events, time);
        _slots = new ShardedSlots(actors, () => new(_attached!.Intake, _address.Advertised, actors.Materializer()));
        _cluster = new WriterCluster(
            new ClusterSettings(member.Id, _address, _database, _keys, Refusals),
            _slots, _decisions, _journal, _side.Calls, () => member.Addresses, events, time);
        _known = new KnownWriters(
            PreviousRelease.AddFlags(new KnownWriter
            {
                Id = member.Id, Name = _name, Address = _address.Advertised, IsExpected = true,
                ActorAddress = $"{_address.Host}:{_address.ActorPort}", Version = NodeVersion.Text,
            }),
            _decisions);
        _sync = new DecisionSync(member, _side, _cluster, _decisions, _known, _keys, _journal, events.Log, time);
        _tokens = new TokenRegistry(_decisions, time) { IsRotatedOut = it => _keys.Authority.IsRotatedOut(it) };
        _refusedJoins = new RefusedJoins(_decisions, _tokens, time);
        _door = new WriterDoor(_keys, _decisions, _hosts.Rejected, _sync.Ready, Refusals, time);
        var actions = new ActionHistory(_known.Self, _decisions);
        _history = new HistoryRoutes(actions);
        _rotation = new KeyRotation(_keys, _cluster, _known, _hosts, actions, _sync, time);
        _access = new TokenAccess(_keys, _tokens, _door, _history, _sync.Ready, Refusals, time);
        _revisions = new WriterRevisions(
            member.Folder, _decisions, _sync, _journal, _known, _cluster, _side.Calls, events.Log, time);
        _check = new CheckRoutes(_known, _side.Calls.ProbeAsync, time);
        _peerWatch = new PeerWatch(_known, _side.Calls.ProbeAsync, time);
        _gates = new TenantGates(
            time, (destination, endpoint, tenant) => _members?.CountServing(destination, endpoint, tenant) ?? 1);
    }

    public FragmentRoute Route => _side.Route;

    public string Unready => _keys.IsLeftOut ? _keys.Trouble!.Message
        : _sync.Ready.IsCompleted ? _revisions.Unready
        : _sync.Trouble?.Message ?? "the writer is loading the cluster's decisions";

    private RefusalEvents Refusals => _side.Route.Refusals;

    public ClusterLinks Attach(NodeDelivery delivery)
    {
        var context = new IntakeContext(_events, _time, Random.Shared, Refusals) { Pauses = delivery.Pauses };
        var intake = new Intake(context, _gates, _slots, _side.Calls, _keys.Authority.Hide, _keys.Authority.Key.Slots)
        {
            OwnHost = _member.Id, IsRevoked = _decisions.IsRevoked,
        };
        var proxy = new OperatorProxy(_side.Calls, _side.Route.Addresses) { IsWriter = true };
        var directories = new Directories(intake, _known, _keys.Authority.Hide);
        var router = new MessageRouter(_member.Id, directories, Refusals, _time);
        _attached = new Attached(delivery, intake, directories, router, new FleetLoops(context.Supervisor));
        WriterGauges.Register(_events.Metrics, intake, router, _cluster, _hosts);
        WriterGauges.Register(_events.Metrics, _tokens, _time);
        return new ClusterLinks(router, Shards: intake)
        {
            Id = _member.Id, Name = _name, IsLinked = true, Writers = intake, Supervisors = [context.Supervisor],
            Routes =
            [
                new DecisionRoutes(_decisions, _known, _hosts, _sync.PublishAsync)
                {
                    IsKnownTenantAsync = (tenant, cancel) =>
                        _node!.Routes.OfType<TenantRoutes>().Single().IsKnownAsync(tenant, cancel),
                },
                new TokenRoutes(_tokens, _sync), _history, _revisions.CreateRoutes(directories), _check,
            ],
            PathTests = new PathTests(TestPathsAsync, _time, _attached.Loops.Stopping),
            Troubles = FindTroubles, ReadMembership = _cluster.ReadMembership,
            Directories = directories, ListDecidedLimits = _gates.ListDecided,
            FindCurrentRevision = _revisions.FindCurrent,
            HasSingleton = AlertSingleton.Register(_cluster, _sync.Ready),
            ClusterFolder = _member.Folder, Copies = _cluster.Introductions.Copies,
            IsUndefined = destination => !directories.Defines(destination),
            Amend = state => HostRights.Reveal(state, directories),
            Front = (context, next) => proxy.HandleAsync(context, local => _access.CheckLocalAsync(local, next)),
        };
    }

    public async Task StartAsync(ClusterPart node, CancellationToken stop)
    {
        var (delivery, intake, directories, router, loops) = _attached!;
        _members = node.Participation.Members;
        _node = node;
        _hosts.Follow(_members);
        intake.Fleet = new RouteReadiness(_members, _known, _hosts, _decisions);
        var peers = new PeerLinks(
            _member.Id, _side.Calls, router, _open, id => _cluster.Members.Any(one => one.Id == id), _known.IsRunning,
            _time);
        FollowCluster(peers, node.Participation.Presence);
        FollowDecisions();
        _server = new WriterServer(
            _address.Listen, _keys, _door, new OfferService(_door, intake, _sync.Ready),
            new LinkService(_door, router, _open, _cluster, _hosts, Refusals, _time),
            new EnrolmentService(
                _keys, new EnrolmentCheck(_decisions, _tokens, _refusedJoins), _tokens, _hosts, directories, Refusals,
                _events.Log, _time),
            new PeerService(_member.Id, _door, _decisions, _tokens, _sync, _keys, _rotation, intake.Detours), _access,
            node.Routes, _revisions.CreateService(_door));
        await _server.StartAsync(stop);
        _events.Log.Write(LogSeverity.Info, "cluster", "this node is a writer",
            new("address", _address.Advertised), new("actor_port", _address.ActorPort));
        loops.Start("directory", cancel => _side.FollowAsync(delivery, _time, cancel));
        _ = _journal.Tried.ContinueWith(_ => directories.Start(), TaskScheduler.Default);
        _ = _sync.Ready.ContinueWith(_ => _hosts.NoteReady(), TaskScheduler.Default);
        loops.Start("decisions", _sync.LoadAsync);
        loops.Start("inventory", _hosts.RunAsync);
        loops.Start("inventory upkeep", new InventoryUpkeep(_decisions, _hosts, _time).RunAsync);
        _revisions.Start(node.Participation, loops.Start);
        loops.Start("other writers", peers.RunAsync);
        loops.Start("peer addresses", _peerWatch.RunAsync);
        var introductions = _cluster.Introductions;
        loops.Start("copies", cancel => introductions.Copies.RunAsync(_known, introductions.IntroduceAsync, cancel));
        loops.Start("writer search", cancel => _side.SearchAsync(_time, cancel));
        loops.Start("detours", cancel => intake.Detours.RunAsync(new DetourPeers(_known, _side.Calls, _time), cancel));
        loops.Start("check", cancel => _check.RunAsync(node.Participation, _sync.Ready, cancel));
        _clustering = loops.Supervisor.CreateChild("membership", "loop").RunAsync(
            _cluster.RunAsync, RestartPolicy.Forever, _leave.Token);
    }

    public async ValueTask LeaveAsync()
    {
        _hosts.RecordBacklogs();
        var hasLines = _members?.Find(_member.Id) is { } self && HostInventory.HasLines(self);
        var services = ServiceDigests.Find(_members?.Find(_member.Id));
        var lastLinesAtMs = _node is null ? 0 : await _node.FindLastLinesAsync();
        if (_known.Leave(hasLines, services, lastLinesAtMs) is { } left) _goodbye = _sync.PublishAsync([left]);
        await StopServingAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_attached is not null) await StopServingAsync();
        await _goodbye.WaitAsync(GoodbyeWithin, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _open.End(null);
        if (_server is not null) await _server.DisposeAsync();
        await _clustering.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_attached is not null) await _attached.Loops.DisposeAsync();
        _attached?.Intake.Context.Refusals.Dispose();
        _side.Dispose();
        _leave.Dispose();
    }

    private async ValueTask StopServingAsync()
    {
        _attached!.Router.StopReading();
        await _attached.Intake.StopAsync();
        if (!_leave.IsCancellationRequested) await _sync.StoreAtStopAsync(_database);
        await _leave.CancelAsync();
    }

    /// <summary>Passes changes of writers and endpoints on to the hosts, and to this writer's own lanes.</summary>
    private void FollowCluster(PeerLinks peers, Presence presence)
    {
        var (delivery, intake, directories, router, _) = _attached!;
        string[] own = [.. HostSide.OwnEndpointsOf(delivery)];
        intake.FindOtherWriter = key => _cluster.Members.IntersectBy(directories.OthersWith(key), one => one.Id)
            .FirstOrDefault()?.Address;
        directories.Changed += () =>
        {
            if (intake.IsStopping) return;
            _side.Learn(directories.For(own));
            router.TellDirectory();
        };
        _cluster.MembersChanged += members =>
        {
            directories.SetWriters(members.Select(one => one.Address).Union([_address.Advertised]));
            foreach (var member in members) peers.Meet(member);
            presence.Changed();
        };
        _cluster.Introductions.Met += writer =>
        {
            peers.Meet(writer);
            _side.Remember(writer.Address);
        };
        _cluster.Lost += _open.End;
        _keys.Changed += () =>
        {
            _open.End(null);
            if (!_keys.Authority.IsRotating) _access.EndRequests(null);
        };
        directories.SetWriters([_address.Advertised]);
    }

    /// <summary>Applies each decision, whichever writer made it, and turns an operator's pause into a
    /// decision.</summary>
    private void FollowDecisions()
    {
        var (delivery, intake, _, _, _) = _attached!;
        void Decide(LanePause pause)
        {
            _decisions.Merge(new ClusterDecision
            {
                AtMs = pause.ChangedAt.ToUnixTimeMilliseconds(),
                Lane = new() { Id = pause.Lane, IsPaused = pause.IsPaused },
            });
            intake.WakeOffers();
        }

        delivery.Pauses.Changed += Decide;
        SharedSuccesses.Connect(delivery.Successes, _decisions);
        _decisions.Changed += decision =>
        {
            if (decision.Lane is { } lane)
                delivery.Pauses.Merge(
                    new(lane.Id, lane.IsPaused, DateTimeOffset.FromUnixTimeMilliseconds(decision.AtMs)));
            if (decision.Tenant is { } tenant)
                _gates.Decide(tenant.Name, tenant.RateBytes > 0 ? new(tenant.RateBytes, tenant.BurstBytes, 0) : null);
            if (decision.Revoked is { } host) _open.End(host.Id);
            if (decision.Token is not { IsRevoked: true } token) return;
            _access.EndRequests(token);
            if (TokenRegistry.IsUnnamed(token) && !_member.Stored.RevokedUnnamed.Contains(token.Id))
                _side.Store(stored => stored.RevokedUnnamed.Add(token.Id));
        };
    }

    /// <summary>Returns a fault until the writer has tried to read its journal. Only then do its own lanes learn their
    /// endpoints.</summary>
    private Fault? DescribeStartup() => _journal.Tried.IsCompleted ? null : LinkFaults.NoOwner.Create();

    private Task<List<PathResult>> TestPathsAsync(CancellationToken cancel) =>
        new WriterPaths(
                _attached!.Directories, _attached.Intake, _node!.Participation, _keys, _side.Calls.ProbeAsync, _time)
            .TestAsync(cancel);

    private IEnumerable<ComponentState> FindTroubles()
    {
        var directories = _attached!.Directories;
        var joins = _refusedJoins.Review();
        Dictionary<string, Fault?> faults = new()
        {
            ["cluster.writers"] = _cluster.Trouble,
            ["cluster.peers"] = _peerWatch.Fault,
            ["cluster.copy"] = _cluster.Introductions.Copies.Fault,
            ["cluster.detours"] = _attached.Intake.Detours.Fault,
            ["cluster.key"] = _keys.Trouble,
            ["cluster.rejected_hosts"] = _hosts.Rejected.Review(id => _members?.Find(id) is { IsLive: true }),
            ["cluster.refused_joins"] = joins.Refused,
            ["cluster.revoked_joins"] = joins.Revoked,
            ["cluster.decisions"] = _sync.Trouble,
            ["cluster.database"] = _journal.Trouble,
            ["cluster.endpoints"] = directories.Disagreement,
        };
        foreach (var note in TokenExpiry.FindNotes(_tokens, _time.GetUtcNow()))
            faults[$"cluster.token.{note.Subject}"] = note;
        foreach (var (id, fault) in faults)
            if (fault is not null) yield return ComponentState.Create(id, fault, _time.GetUtcNow());
        if (_revisions.FindProblem() is { } rollout)
            yield return ComponentState.Create("cluster.rollout", rollout, rollout.Since!.Value);
    }

    /// <summary>The parts that depend on the node's delivery path.</summary>
    private sealed record Attached(
        NodeDelivery Delivery, Intake Intake, Directories Directories, MessageRouter Router, FleetLoops Loops);
}

using System.Collections.Concurrent;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Fleet.Cluster.Writers;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Node.Watch.Services;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Rosters;

/// <summary>A writer with its API, and a node in each state, named after it. The clock stands still.</summary>
internal sealed class RosterFleet : INodeMessages, IAdminRoutes, IAsyncDisposable
{
    public static readonly string[] Names =
    [
        "alive", "older", "stopped", "stored", "backlogged", "olderstopped", "missing", "foreign", "shared", "unknown",
        "rejected", "retired", "revoked", "unreported", "lostwriter", "stoppedwriter", "storedwriter", "retiredwriter",
    ];

    /// <summary>The id of a lane that every host has.</summary>
    public static readonly string Lane = LanePauses.IdOf(ClusterRig.Destination, "loki", "shop");

    private readonly CancellationTokenSource _stop = new();
    private readonly Decisions _decisions;
    private readonly HostInventory _inventory;
    private readonly KnownWriters _known;
    private ClusterRig _writer = null!;
    private ClusterRig _host = null!;

    private RosterFleet(ManualTime time)
    {
        Time = time;
        _decisions = new Decisions(time);
        _inventory = new HostInventory(_decisions, time);
        _known = new KnownWriters(new KnownWriter { Id = "w", Name = "w" }, _decisions);
    }

    public ManualTime Time { get; }

    /// <summary>Below <c>/reader</c>, it serves a reader of the tenant shop.</summary>
    public AdminRig Api { get; private set; } = null!;

    public ConcurrentBag<string> Asked { get; } = [];

    public Roster Roster => Roster.Read(Members);

    private Members Members => _writer.Part.Participation.Members;

    public static async Task<RosterFleet> StartAsync()
    {
        var fleet = new RosterFleet(new ManualTime());
        await fleet.OpenAsync();
        foreach (var name in Names) fleet.Join(name);
        foreach (var name in Names.Except(["alive", "older", "unreported"])) fleet.Depart(name);
        await fleet.SettleAsync();
        return fleet;
    }

    /// <returns>Another writer that has only the stored decisions.</returns>
    public async Task<RosterFleet> RestartAsync(bool isSettled = true)
    {
        var next = new RosterFleet(Time);
        foreach (var decision in _decisions.All)
            next._decisions.Merge(ClusterDecision.Parser.ParseFrom(decision.ToByteString()));
        await next.OpenAsync();
        if (!isSettled) return next;
        next.Hear("alive");
        next.Hear("older");
        await next.SettleAsync();
        return next;
    }

    public void Pass(int seconds)
    {
        for (var passed = 0; passed < seconds; passed += 5)
        {
            Time.Advance(TimeSpan.FromSeconds(5));
            Members.Expire();
        }
    }

    public void Map(IEndpointRouteBuilder routes)
    {
        var reader = routes.MapGroup("/reader");
        ((IEndpointConventionBuilder)reader).Add(endpoint =>
        {
            var next = endpoint.RequestDelegate!;
            endpoint.RequestDelegate = context =>
            {
                context.Features.Set(new TenantScope(new HashSet<string> { "shop" }));
                return next(context);
            };
        });
        foreach (var part in _writer.Part.Routes) part.Map(reader);
    }

    public async ValueTask<bool> SendAsync(string? node, ReadOnlyMemory<byte> message, CancellationToken cancel)
    {
        if (NodeMessage.Parser.ParseFrom(message.Span).Request is not { } request) return true;
        Asked.Add(node!);
        var answer = request.HasCheckPaths
            ? new NodeAnswer("", new PathReport { IsDone = true }.ToByteArray())
            : await _host.Part.Service.AnswerAsync(request, cancel);
        _writer.Part.Participation.Requests.Complete(
            node!, new Answer { Id = request.Id, Error = answer.Error, Json = ByteString.CopyFrom(answer.Json.Span) });
        return true;
    }

    public async ValueTask<ReadOnlyMemory<byte>> ReceiveAsync(CancellationToken cancel)
    {
        await Task.Delay(Timeout.Infinite, cancel);
        return default;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Api.DisposeAsync();
        await _writer.DisposeAsync();
        await _host.DisposeAsync();
        _stop.Dispose();
    }

    private static bool IsWriter(string name) => name.EndsWith("writer", StringComparison.Ordinal);

    private async Task OpenAsync()
    {
        var links = new ClusterLinks(this)
        {
            Name = "w", IsLinked = true, Directories = new Directories(null!, _known, (_, name) => name),
        };
        _writer = await ClusterRig.StartAsync("w", links, Time);
        _host = await ClusterRig.StartAsync("h", time: Time);
        new ServiceReporter(_host.Spool, _host.Delivery, store: null, Time).AddTo(_host.Part.Service);
        _inventory.Follow(Members);
        _inventory.NoteReady();

        var check = new CheckRoutes(_known, (_, _) => Task.FromResult(new PathResult()), Time);
        _ = check.RunAsync(_writer.Part.Participation, Task.CompletedTask, _stop.Token);
        var hosts = new DecisionRoutes(
            _decisions, _known, _inventory, _ => Task.FromResult<(bool, string[])>((true, [])));
        var config = new ConfigRoutes(new(_decisions, Time), null!, null!, null!, null!, () => Members, Time);
        Api = await AdminRig.StartAsync([.. _writer.Part.Routes, check, hosts, config, this]);
    }

    private async Task SettleAsync()
    {
        const string Component = "cluster.rejected_hosts";
        Pass(60);
        _inventory.Rejected.Add("rejected");
        var fault = _inventory.Rejected.Review(_ => false)!;
        _writer.Beside.Add(ComponentState.Create(Component, fault, Time.GetUtcNow()));

        // Publish the problem now. Otherwise, the writer's own loop might do so between two requests of a test.
        await _writer.Part.Participation.Presence.PublishAsync(default);
        await _writer.UntilAsync("/api/v1/nodes", nodes => $"{nodes}".Contains(Component, StringComparison.Ordinal));
    }

    private void Join(string name)
    {
        if (IsWriter(name)) _known.Announce(new KnownWriter { Id = name, Name = $"n-{name}", IsExpected = true }, []);
        else _inventory.Enrol(new Caller { Id = name, Name = $"n-{name}", Lifetime = HostLifetime.Permanent });
        if (name != "unreported") Hear(name);
    }

    private void Hear(string name)
    {
        var state = new NodeState
        {
            Name = $"n-{name}", Roles = { IsWriter(name) ? NodeSelf.Writer : NodeSelf.Agent },
        };
        if (name is not ("older" or "olderstopped"))
            state.HasStore = name is not ("stopped" or "backlogged" or "stoppedwriter");
        if (name is not ("alive" or "older" or "olderstopped"))
        {
            var report = new HostReport { Services = new() { Names = { ServiceDigests.Hash($"of-{name}") } } };
            state.Alerting = new AlertingState { HostReport = report.ToByteString() };
        }

        if (name != "shared" && !IsWriter(name)) state.GrantedTenants.Add(name == "foreign" ? "ads" : "shop");
        if (!IsWriter(name))
            state.Lanes.Add([new() { Destination = ClusterRig.Destination, Endpoint = "loki", Tenant = "shop" }]);
        Members.Take(new NodeMessage { From = name, StartedAtMs = 1, State = state }, bytes: 100);
    }

    private void Depart(string name)
    {
        var goodbye = name switch
        {
            "missing" or "foreign" or "shared" or "rejected" => new Goodbye { IsLost = true },
            "unknown" or "lostwriter" => new Goodbye { IsLost = true, LostWriter = "lostwriter" },
            _ => new Goodbye { BacklogBytes = name == "backlogged" ? 100 : 0 },
        };
        var writer = new KnownWriter { Id = name, Name = $"n-{name}" };
        if (IsWriter(name) && !goodbye.IsLost)
            new KnownWriters(writer, _decisions)
                .Leave(HostInventory.HasLines(Members.Find(name)!), ServiceDigests.Find(Members.Find(name)));
        Members.Leave(new NodeMessage { From = name, StartedAtMs = 1, Goodbye = goodbye });

        if (name == "retired") _inventory.Forget(name);
        if (name == "revoked") _inventory.Revoke(name, $"n-{name}");
        if (name == "retiredwriter") _known.Forget(writer);
    }
}

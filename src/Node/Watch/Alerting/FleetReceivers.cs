using Google.Protobuf;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.State;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting;

/// <summary>Connects this node's receivers with the other writers, and tests them.</summary>
internal sealed class FleetReceivers
{
    private readonly AlertContext _node;
    private readonly AlertState _state;

    public FleetReceivers(AlertContext node, AlertState state)
    {
        _node = node;
        _state = state;
        Relay = new NotificationRelay(() => state.Settings, OpenClient, SendAsync, node.Time)
        {
            TestHereAsync = TestHereAsync,
        };
        Paths = new ReceiverPaths(Relay, ListRelays, OpenClient);
    }

    public NotificationRelay Relay { get; }

    public ReceiverPaths Paths { get; }

    /// <summary>Sends a test message along the same path as real notifications, which begins at the
    /// evaluator.</summary>
    public async Task<List<TestedReceiver>> TestAsync(CancellationToken cancel)
    {
        var evaluator = ListOtherWriters().Find(writer => writer.State.Alerting?.IsEvaluating == true);
        if (_state.IsEvaluating || evaluator is null) return await TestHereAsync(cancel);

        var name = evaluator.State.Name;
        var tested = await Relay.TestAsync(evaluator.Id, cancel);
        if (tested is null) return [new() { Error = $"the writer {name}, which sends the alerts, did not respond" }];
        var settings = _state.Settings;
        var names = settings.Receivers.Select(receiver => receiver.Name)
            .Concat(settings.InvalidReceivers.Select(fault => fault.Subject));
        var unused = names.Except(tested.Select(result => result.Name)).Select(receiver => new TestedReceiver
        {
            Name = receiver, Error = $"the writer {name}, which sends the alerts, has no receiver {receiver}",
        });
        return [.. tested, .. unused];
    }

    /// <summary>Tests the connection to each receiver for <c>weir cluster check</c>, without sending a
    /// message.</summary>
    public Task<PathResult[]> ConnectAsync(CancellationToken cancel) =>
        Task.WhenAll(_state.Settings.Receivers.Select(async receiver =>
        {
            using var client = OpenClient();
            var error = await client.ConnectAsync(receiver, IReceiverClient.ConnectWithin, cancel);
            var limit = error is null && ReceiverClient.IsProxied(receiver) ? "only its proxy was tested" : "";
            return new PathResult
            {
                Kind = PathKind.Receiver, Endpoint = receiver.Name, Address = receiver.Name, Cause = error ?? limit,
                State = error is null ? PathState.Working : PathState.Failing,
            };
        }));

    private async Task<List<TestedReceiver>> TestHereAsync(CancellationToken cancel)
    {
        var settings = _state.Settings;
        var alert = new AlertRecord
        {
            Name = "WeirTest", ActiveAt = _node.Now, FiredAt = _node.Now,
            Labels = { [AlertTracker.NameLabel] = "WeirTest", ["node"] = _node.Cluster.Self.Name },
            Annotations = { ["summary"] = "This is a test message from Weir." },
        };
        var message = new Notification([alert], settings.Options.ExternalUrl, _node.Now);
        var results = await Task.WhenAll(settings.Receivers.Select(async receiver =>
        {
            using var client = OpenClient();
            var failure = (await Paths.SendAsync(client, receiver, message, cancel)).Failure;
            var hint = failure?[AlertFaults.ContainerLoopback].Length > 0 ? failure.Remedy : "";
            return new TestedReceiver
            {
                Name = receiver.Name, Error = failure?.Cause ?? "",
                Note = Paths.FindDetour(receiver)?.Cause ?? hint,
            };
        }));
        var invalid = settings.InvalidReceivers
            .Select(fault => new TestedReceiver { Name = fault.Subject, Error = fault.Message });
        return [.. results, .. invalid];
    }

    private ReceiverClient OpenClient() => new(_node.Time);

    private ValueTask<bool> SendAsync(string writer, RelayMessage message) =>
        _node.Cluster.SendAsync(writer, new NodeMessage { AlertRelay = message.ToByteString() });

    private List<RelayWriter> ListRelays() => ListOtherWriters()
        .FindAll(writer => writer.State.Alerting is not null)
        .ConvertAll(writer => new RelayWriter(writer.Id, writer.State.Name));

    private List<Member> ListOtherWriters()
    {
        if (!_node.IsWriter) return [];
        var members = _node.Cluster.Members;
        return [.. members.Writers.Except([_node.Cluster.Self.Id]).Select(members.Find).OfType<Member>()];
    }
}

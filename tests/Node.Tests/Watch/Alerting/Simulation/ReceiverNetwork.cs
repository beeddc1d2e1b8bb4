using Google.Protobuf;
using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting.Simulation;

internal enum PathBreak { None, Refuses, Drops, Delays }

/// <summary>Four writers, of which the first evaluates and the last has another receiver of the same name. Their links
/// and their paths to the receiver can break.</summary>
internal sealed class ReceiverNetwork
{
    public const int Writers = 4;

    private readonly ManualTime _time;
    private readonly List<NotificationRelay> _relays = [];

    public ReceiverNetwork(SimulatedFleet fleet, AlertSettings ofLast)
    {
        _time = fleet.Time;
        foreach (var writer in Enumerable.Range(0, Writers))
        {
            _relays.Add(new NotificationRelay(
                () => writer == Writers - 1 ? ofLast : fleet.Settings, () => new Client(this, writer),
                (to, message) => new(Send(writer, to[0] - '0', message)), _time)
            {
                TestHereAsync = _ => throw new NotSupportedException(),
            });
        }

        List<RelayWriter> others = [new("3", "w3"), new("1", "w1"), new("2", "w2")];
        Paths = new ReceiverPaths(_relays[0], () => others, () => new Client(this, 0));
    }

    public ReceiverPaths Paths { get; }

    /// <summary>From each writer to the receiver.</summary>
    public PathBreak[] Egress { get; } = new PathBreak[Writers];

    /// <summary>Between the evaluator and each writer.</summary>
    public PathBreak[] Links { get; } = new PathBreak[Writers];

    public List<(int Writer, Notification Message)> Arrived { get; } = [];

    /// <summary>How long the receiver takes to answer a message that has arrived.</summary>
    public TimeSpan ResponseTime { get; set; }

    public List<RelayMessage> Exchanged { get; } = [];

    private bool Send(int from, int to, RelayMessage message)
    {
        Exchanged.Add(message);
        var link = Links[Math.Max(from, to)];
        if (link is PathBreak.None or PathBreak.Delays) _ = CarryAsync();
        return link != PathBreak.Refuses;

        async Task CarryAsync()
        {
            // A congested link still passes the small messages.
            var isLate = link == PathBreak.Delays && message.Post is not null;
            await Task.Delay(TimeSpan.FromSeconds(isLate ? 150 : 0.05), _time);
            await _relays[to].ReceiveAsync($"{from}", RelayMessage.Parser.ParseFrom(message.ToByteString()), default);
        }
    }

    private sealed class Client(ReceiverNetwork network, int writer) : IReceiverClient
    {
        public async Task<SendOutcome> SendAsync(AlertReceiver receiver, Notification message, CancellationToken cancel)
        {
            var error = await OpenAsync(IReceiverClient.SendWithin, cancel);
            if (error is not null) return new(AlertFaults.ReceiverFailing.Create(receiver.Name).With("error", error));
            network.Arrived.Add((writer, message));
            await Task.Delay(network.ResponseTime, network._time, cancel);
            return default;
        }

        public Task<string?> ConnectAsync(AlertReceiver receiver, TimeSpan within, CancellationToken cancel) =>
            OpenAsync(within, cancel);

        public void Dispose()
        {
            // Nothing is held.
        }

        private async Task<string?> OpenAsync(TimeSpan timeout, CancellationToken cancel)
        {
            var path = network.Egress[writer];
            await Task.Delay(path == PathBreak.Drops ? timeout : TimeSpan.FromSeconds(0.1), network._time, cancel);
            return path == PathBreak.None ? null : $"{path}";
        }
    }
}

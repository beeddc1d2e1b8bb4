using System.Globalization;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Logs and counts the events between this node and the broker, with one method for each event.</summary>
internal sealed class BrokerEvents(IProcessLog log, MetricRegistry metrics, TimeProvider time)
{
    private const string Part = "broker";

    private static readonly TimeSpan RepeatAfter = TimeSpan.FromMinutes(5);
    private static readonly double[] ConfirmSeconds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5];

    private readonly Metric _connections =
        metrics.Counter("weir_broker_connections_total", "Connections made to a broker.").With();

    private readonly Metric _connectFailures =
        metrics.Counter("weir_broker_connect_failures_total", "Attempts to connect that failed.").With();

    private readonly Metric _blocked = metrics.Gauge(
        "weir_broker_blocked", "1 while the broker blocks publishing because of an alarm (memory, disk).").With();

    private readonly MetricFamily _published =
        metrics.Counter("weir_broker_published_total", "Messages published to the broker.", "outcome");

    private readonly Metric _publishedBytes =
        metrics.Counter("weir_broker_published_bytes_total", "Bytes of messages that the broker confirmed.").With();

    private readonly Metric _confirmDuration = metrics.Histogram(
        "weir_broker_confirm_duration_seconds", "Time from sending a message to its confirmation.", ConfirmSeconds)
        .With();

    private readonly Metric _consumed =
        metrics.Counter("weir_broker_consumed_total", "Messages that the broker delivered.").With();

    private readonly Metric _redelivered = metrics.Counter(
        "weir_broker_redelivered_total", "Messages that the broker redelivered.").With();

    private readonly Metric _sessionsLost =
        metrics.Counter("weir_broker_sessions_lost_total", "Sessions that ended without being closed.").With();

    private readonly Metric _nodeMessagesDropped = metrics.Counter(
        "weir_broker_node_messages_dropped_total", "Messages from other nodes that arrived faster than they were read.")
        .With();

    private readonly Metric _givenUp = metrics.Counter(
        "weir_broker_given_up_total",
        "Messages that reached the broker's delivery limit and were requeued.").With();

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _givenUpAt = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _silentAt = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _failedAt = new(StringComparer.Ordinal);

    public void Connected(string purpose, string node)
    {
        _connections.Increment();
        lock (_gate) _failedAt.Clear();
        log.Write(LogSeverity.Info, Part, "connected", new("for", purpose), new("node", node));
    }

    /// <summary>Counts a failed attempt. Each distinct error is logged at most once every five minutes, because several
    /// brokers can fail in different ways.</summary>
    public void ConnectFailed(string error)
    {
        _connectFailures.Increment();
        if (!IsNews(_failedAt, error)) return;
        log.Write(LogSeverity.Error, Part, "no connection; nothing is lost, new data stays in the spool",
            new LogField("error", error));
    }

    public void Disconnected(string purpose, string reason) =>
        log.Write(LogSeverity.Warn, Part, "the connection ended", new("for", purpose), new("reason", reason));

    public void Blocked(string reason)
    {
        _blocked.Set(1);
        log.Write(LogSeverity.Error, Part,
            "the broker blocks publishing; nothing is lost, data is buffered: free memory or disk space on the broker",
            new LogField("reason", reason));
    }

    public void Unblocked()
    {
        _blocked.Set(0);
        log.Write(LogSeverity.Info, Part, "the broker accepts messages again");
    }

    /// <summary>Clears the blocked gauge when the blocked connection ends. The broker notifies the next connection of
    /// any alarm.</summary>
    public void BlockForgotten() => _blocked.Set(0);

    public void Published(PublishOutcome outcome, int bytes, TimeSpan took)
    {
        _published.With(outcome.ToString().ToLower(CultureInfo.InvariantCulture)).Increment();
        if (outcome != PublishOutcome.Confirmed) return;
        _publishedBytes.Add((long)bytes);
        _confirmDuration.Observe(took.TotalSeconds);
    }

    public void ConfirmsMissing(int messages, TimeSpan waited) => log.Write(LogSeverity.Warn, Part,
        "the broker did not confirm: retrying on a new channel",
        new("messages", messages), new("waited", $"{waited.TotalSeconds:0}s"));

    public void Consumed(bool isRedelivered)
    {
        _consumed.Increment();
        if (isRedelivered) _redelivered.Increment();
    }

    public void QueueDiffers(string queue, string difference) => log.Write(LogSeverity.Warn, Part,
        "a queue exists with different settings and is used as it is: to recreate it, delete it once it is empty",
        new("queue", queue), new("difference", difference));

    /// <summary>Logs that a queue's settings could lose messages. Call it once for each queue.</summary>
    public void QueueRisky(string queue, string difference) => log.Write(LogSeverity.Error, Part,
        "a queue exists with different settings: the broker may discard messages that are redelivered often; stop the "
        + "nodes that use it, let it drain, and delete it",
        new("queue", queue), new("difference", difference));

    public void QueueMoved(string from, string to, long messages) => log.Write(LogSeverity.Info, Part,
        "moved the messages from a queue without a version; delete that queue when all nodes are upgraded",
        new("queue", from), new("to", to), new("messages", messages));

    /// <summary>Counts a message that reached the delivery limit. It is logged at most once every five minutes for each
    /// queue.</summary>
    public void GivenUp(string queue)
    {
        _givenUp.Increment();
        if (!IsNews(_givenUpAt, queue)) return;
        log.Write(LogSeverity.Error, Part,
            "messages reached the broker's delivery limit and were requeued out of order: remove delivery-limit from "
            + "the policies of Weir's queues (`sudo rabbitmqctl list_policies -p VHOST`)",
            new LogField("queue", queue));
    }

    /// <summary>Logs that a queue does not confirm messages although others do, at most once every five
    /// minutes.</summary>
    public void QueueSilent(string queue, TimeSpan waited)
    {
        if (!IsNews(_silentAt, queue)) return;
        log.Write(LogSeverity.Error, Part, $"a queue is not accepting messages: {BrokerFaults.QueueSilent.Remedy}",
            new("queue", queue), new("waited", $"{waited.TotalSeconds:0}s"));
    }

    /// <summary>Clears the fault that <see cref="QueueSilent"/> recorded, because the queue has confirmed or rejected a
    /// message and therefore has a leader. The fault's remedy could otherwise make an operator delete a working
    /// queue.</summary>
    public void QueueAnswered(string queue)
    {
        lock (_gate) _silentAt.Remove(queue);
    }

    /// <summary>Returns a fault for each queue that reached a delivery limit or was silent in the last ten
    /// minutes.</summary>
    public IEnumerable<Fault> RisksLately()
    {
        lock (_gate)
        {
            return
            [
                .. LatelyOf(_givenUpAt, BrokerFaults.DeliveryLimit), .. LatelyOf(_silentAt, BrokerFaults.QueueSilent),
            ];
        }
    }

    private IEnumerable<Fault> LatelyOf(Dictionary<string, long> queues, FaultKind kind) => queues
        .Where(one => time.GetElapsedTime(one.Value) < RepeatAfter * 2).Select(one => kind.Create(one.Key));

    private bool IsNews(Dictionary<string, long> said, string what)
    {
        lock (_gate)
        {
            if (said.TryGetValue(what, out var at) && time.GetElapsedTime(at) < RepeatAfter) return false;
            said[what] = time.GetTimestamp();
            return true;
        }
    }

    /// <summary>Logs that this node may not join the cluster. Call it once for each new reason.</summary>
    public void Refused(string reason) => log.Write(LogSeverity.Error, Part,
        "this node is not participating in the cluster: it owns no shards and publishes nothing; data is buffered",
        new LogField("reason", reason));

    public void Admitted() => log.Write(LogSeverity.Info, Part, "this node is participating in the cluster");

    public void SessionLost(string reason)
    {
        _sessionsLost.Increment();
        log.Write(LogSeverity.Warn, Part,
            "a session with the broker was lost; the next one continues with its messages",
            new LogField("reason", reason));
    }

    public void NodeMessageDropped() => _nodeMessagesDropped.Increment();
}

namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of fleets that use RabbitMQ.</summary>
internal static class BrokerFaults
{
    public static readonly FaultKind Unreachable = new("broker.unreachable", FaultLevel.Error)
    {
        Meaning = "The node has no connection to RabbitMQ. New data stays in its spool.",
        Cause = "the broker [[{subject} ]]cannot be reached: {error}",
        Remedy = "check that RabbitMQ is running and that this node can reach --cluster.broker",
        Summary = "{count:node} cannot publish to the broker: new data stays in the spools",
        Runbook = "WeirBrokerTakesNothing",
    };

    public static readonly FaultKind CredentialsRejected = new("broker.credentials_rejected", FaultLevel.Error)
    {
        Meaning = "RabbitMQ rejects the user name or password.",
        Cause = "{subject} rejected the credentials",
        Remedy = "check the user name and the password of the cluster block (username, password or password_file), and "
            + "that the user exists on the broker",
        Summary = "{count:node} cannot publish to the broker: new data stays in the spools",
        Runbook = "WeirBrokerTakesNothing",
    };

    public static readonly FaultKind AccessDenied = new("broker.access_denied", FaultLevel.Error)
    {
        Meaning = "The virtual host does not exist, or the user has no permissions for it.",
        Cause = "{subject} denies access to the virtual host \"{vhost}\"",
        Remedy = "on the broker, create it with `sudo rabbitmqctl add_vhost {vhost}`, and grant Weir's user access "
            + "with `sudo rabbitmqctl set_permissions -p {vhost} NAME '.*' '.*' '.*'`; or change the path of the "
            + "broker's URL",
        Summary = "{count:node} cannot publish to the broker: new data stays in the spools",
        Runbook = "WeirBrokerTakesNothing",
    };

    public static readonly FaultKind TlsFailed = new("broker.tls_failed", FaultLevel.Error)
    {
        Meaning = "The TLS handshake with RabbitMQ fails.",
        Cause = "TLS with {subject} failed: {error}",
        Remedy = "check tls_config (ca_file, server_name)",
        Summary = "{count:node} cannot publish to the broker: new data stays in the spools",
        Runbook = "WeirBrokerTakesNothing",
    };

    public static readonly FaultKind Blocked = new("broker.blocked", FaultLevel.Error)
    {
        Meaning = "RabbitMQ has a memory or disk alarm. New data stays in the spools.",
        Cause = "the broker blocks publishing: {error}",
        Remedy = "free memory or disk space on the broker's host (`sudo rabbitmq-diagnostics alarms`)",
        Summary = "{count:node} cannot publish to the broker: new data stays in the spools",
        Runbook = "WeirBrokerTakesNothing",
    };

    public static readonly FaultKind ShardCountDiffers = new("broker.shard_count_differs", FaultLevel.Error)
    {
        Meaning = "The node has a different number of shards than its cluster, and takes no part in it.",
        Cause = "the cluster {subject} has [[{expected}]][[{unknown:if}a different number of]] shards, but this node "
            + "has {shards}",
        Remedy = "set cluster.shards on this node to match; to change it everywhere, stop all nodes, let the queues "
            + "drain and delete the queue {queue}",
        Runbook = "WeirClusterSplit",
    };

    public static readonly FaultKind QueueUnsafe = new("broker.queue_unsafe", FaultLevel.Error)
    {
        Meaning = "A queue was created with settings under which RabbitMQ can discard messages.",
        Cause = "{subject}: {error}",
        Remedy = "stop the nodes that use the queue, let it drain, and delete it",
        Runbook = "WeirBrokerTakesNothing",
    };

    public static readonly FaultKind DeliveryLimit = new("broker.delivery_limit", FaultLevel.Error)
    {
        Meaning = "A policy limits how often RabbitMQ delivers a message.",
        Cause = "{subject}: messages reached the broker's delivery limit and were requeued",
        Remedy = "remove delivery-limit from the policies of Weir's queues",
        Runbook = "WeirBrokerTakesNothing",
    };

    public static readonly FaultKind QueueSilent = new("broker.queue_silent", FaultLevel.Error)
    {
        Meaning = "A queue confirms no messages, usually because it has no leader.",
        Cause = "{subject}: not accepting messages",
        Remedy = "it has no leader; if none is elected while all brokers are running (`sudo rabbitmq-queues "
            + "quorum_status -p VHOST QUEUE`), the queue is lost: delete it with `sudo rabbitmqctl delete_queue -p "
            + "VHOST QUEUE`, and Weir recreates it",
        Runbook = "WeirBrokerTakesNothing",
    };

    public static readonly FaultKind ShardsUnowned = new("broker.shards_unowned", FaultLevel.Warning)
    {
        Meaning = "No writer reads some queues of a destination.",
        Cause = "{unowned} of {shards} have no owner, so their data stays in the broker",
        Remedy = "writers normally claim them within seconds; otherwise, check `weir nodes` for an unhealthy writer",
        Runbook = "WeirDeliveryLate",
    };

    public static readonly FaultKind NoWriter = new("broker.no_writer", FaultLevel.Error)
    {
        Meaning = "No running writer defines a destination that nodes publish to.",
        Cause = "no live writer has endpoints for this destination, so its data stays in the broker",
        Remedy = "start a writer that has endpoints for this destination",
        Runbook = "WeirDeliveryLate",
    };

    public static readonly FaultKind Abandoned = new("broker.abandoned", FaultLevel.Warning)
    {
        Meaning = "The node used RabbitMQ before, and was started without it.",
        Cause = "undelivered lines may remain in RabbitMQ",
        Remedy = "run a writer with the former broker until `sudo rabbitmqctl list_queues` on the broker shows empty "
            + "queues (add -p for a virtual host); then, on this node, {step_delete_files}",
    };
}

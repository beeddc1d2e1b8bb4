using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>The settings for connecting to the brokers, and for the queues that a node declares there.</summary>
internal sealed record RabbitMqOptions
{
    /// <summary>The nodes of one RabbitMQ cluster. Any of them can be used.</summary>
    public required IReadOnlyList<BrokerAddress> Brokers { get; init; }

    /// <summary>The cluster's name, which prefixes the names of all its queues and exchanges.</summary>
    public required string Cluster { get; init; }

    /// <summary>This node's id.</summary>
    public required string Node { get; init; }

    /// <summary>The node's name, which the broker shows in the names of its connections.</summary>
    public required string DisplayName { get; init; }

    /// <summary>The user for brokers whose URL has none, or "" for RabbitMQ's default user, guest.</summary>
    public string Username { get; init; } = "";

    public Secret Password { get; init; } = new("");

    /// <summary>The file with the password, which is read for each new connection, or "" for none.</summary>
    public string PasswordFile { get; init; } = "";

    /// <summary>The TLS settings for brokers with an <c>amqps</c> URL.</summary>
    public TlsOptions Tls { get; init; } = new();

    public QueueSizes Sizes { get; init; } = new();

    /// <summary>The number of shards of each destination.</summary>
    public required int Shards { get; init; }

    /// <summary>The name of the queue whose arguments record <see cref="Shards"/> on the broker.</summary>
    public required string ShardCountQueue { get; init; }

    /// <summary>The name of the dead-letter queue for messages that reach a delivery limit.</summary>
    public required string GivenUpQueue { get; init; }

    /// <summary>Maps a dead-lettered message and its original queue to the queue and body to republish, or to null if
    /// it is no longer needed. If the function itself is null, another node republishes them.</summary>
    public Func<string, ReadOnlyMemory<byte>, (string Queue, ReadOnlyMemory<byte> Message)?>? ReturnOf { get; init; }

    /// <summary>How long to wait before publishing to a new queue. RabbitMQ 3.10 registers a queue half a second late,
    /// and a broker that is killed before then loses the messages that it has confirmed.</summary>
    public TimeSpan NewQueueSettles { get; init; } = TimeSpan.FromSeconds(3);
}

/// <summary>The size limits of the queues, in bytes. A full queue rejects messages, and the sender keeps
/// them.</summary>
internal sealed record QueueSizes
{
    /// <summary>With this default, 16 shards hold 8 GiB, which is hours of a fleet's logs.</summary>
    public const long ShardDefault = 512L << 20;

    /// <summary>The default size of a parked queue. During a long outage of an endpoint, the fragments of its lane are
    /// moved ("parked") from the shard's queue to such a queue, so that they do not block the other lanes.</summary>
    public const long ParkedDefault = 2L << 30;

    public const long DeadLettersDefault = 512L << 20;

    /// <summary>The size of the queue that records which failing lanes use which parked queues. It has one message of a
    /// few hundred bytes for each such lane.</summary>
    public const long ParkedIndex = 16L << 20;

    public long Shard { get; init; } = ShardDefault;

    public long Parked { get; init; } = ParkedDefault;

    public long DeadLetters { get; init; } = DeadLettersDefault;
}

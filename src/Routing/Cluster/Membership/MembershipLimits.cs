namespace Weir.Routing.Cluster.Membership;

/// <summary>Timeouts and size limits of the messages between nodes. They are the same on all nodes.</summary>
public static class MembershipLimits
{
    /// <summary>How often a node publishes its state while it knows other nodes. A node that reports over a link to a
    /// writer sends the state only if it has changed.</summary>
    public static readonly TimeSpan PublishEvery = TimeSpan.FromSeconds(2);

    /// <summary>How often a cluster member publishes its state while it knows no other node. It is shorter than
    /// <see cref="GoneAfter"/>, because nodes that it cannot hear may still hear it.</summary>
    public static readonly TimeSpan PublishUnheardEvery = TimeSpan.FromSeconds(5);

    /// <summary>The publishing interval of a standalone node, which keeps its rates up to date.</summary>
    public static readonly TimeSpan PublishAloneEvery = TimeSpan.FromSeconds(10);

    /// <summary>The minimum time between two states that the publishing loop sends, however often the state
    /// changes.</summary>
    public static readonly TimeSpan PublishGapMin = TimeSpan.FromMilliseconds(200);

    /// <summary>A node that is silent for this long, which is 1.5 times <see cref="PublishEvery"/>, is shown as
    /// late.</summary>
    public static readonly TimeSpan LateAfter = TimeSpan.FromSeconds(3);

    /// <summary>A node that is silent for this long is gone, and its shards move to other nodes.</summary>
    public static readonly TimeSpan GoneAfter = TimeSpan.FromSeconds(6);

    /// <summary>How long other nodes get to reconnect, after the broker has recovered or a writer has started or
    /// returned, before their silence counts against them.</summary>
    public static readonly TimeSpan HeardAgainWithin = TimeSpan.FromSeconds(15);

    /// <summary>Nodes that went silent within this time count as lost together, because their links time out at
    /// different moments.</summary>
    internal static readonly TimeSpan LostTogetherWithin = TimeSpan.FromSeconds(30);

    /// <summary>How long a node that is gone is still shown.</summary>
    public static readonly TimeSpan ShownAfter = TimeSpan.FromHours(1);

    /// <summary>How long a node waits for the answer of another one.</summary>
    public static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(5);

    /// <summary>The maximum number of nodes, including departed ones. States of further nodes are skipped and
    /// counted.</summary>
    public const int MembersMax = 1024;

    /// <summary>The maximum total size of the encoded states of all nodes.</summary>
    public const long StatesBytesMax = 64L << 20;

    /// <summary>The higher limit that replaces <see cref="MembersMax"/> or <see cref="StatesBytesMax"/> in a fleet
    /// whose nodes report to writers, where hosts do not receive each other's states.</summary>
    internal const int LinkedMembersMax = 250_000;

    /// <inheritdoc cref="LinkedMembersMax"/>
    internal const long LinkedStatesBytesMax = 512L << 20;

    /// <summary>The maximum size of one state. A node omits lanes to stay far below it.</summary>
    public const int StateBytesMax = 512 << 10;

    /// <summary>The maximum size of any message between nodes.</summary>
    public const int MessageBytesMax = 8 << 20;

    /// <summary>The maximum length of a node's id.</summary>
    public const int IdLengthMax = 128;

    /// <summary>The maximum number of lanes in a state. Those with the largest backlogs are kept.</summary>
    public const int LanesMax = 500;

    /// <summary>The maximum number of unhealthy components that a state names.</summary>
    public const int UnhealthyMax = 20;

    /// <summary>The maximum number of faults in a state. The worst are kept.</summary>
    internal const int FaultsMax = 50;

    /// <summary>The maximum length of an error text in a state.</summary>
    public const int ErrorLengthMax = 300;
}

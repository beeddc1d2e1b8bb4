using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary><c>cluster</c> makes this node a member of a cluster that shares a RabbitMQ broker. It is read
/// when the node starts.</summary>
[ConfigurationBlock("cluster")]
public sealed record ClusterBlockOptions : IValidated
{
    /// <summary>The default number of shards for each destination, which is enough for a few dozen writers.</summary>
    public const int ShardsDefault = Authority.SlotsDefault;

    public const string NameDefault = "weir";

    // The cluster's name prefixes the names of its queues, so it must leave room for the rest of each name.
    private const int NameLengthMax = 60;

    /// <summary>URL of the broker: <c>amqp://user:password@host:5672</c>, or <c>amqps://</c> for TLS.
    /// Set this or <c>brokers</c>.</summary>
    [Argument("broker")]
    [ShownAs(OptionKind.Url)]
    public Secret? Broker { get; init; }

    /// <summary>URLs of several nodes of one RabbitMQ cluster. When one is unreachable, the next one is used.</summary>
    [Argument("brokers")]
    [ShownAs(OptionKind.Url)]
    public IReadOnlyList<Secret> Brokers { get; init; } = [];

    /// <summary>What the node does: an <c>agent</c> collects, a <c>writer</c> pushes what
    /// agents have collected.</summary>
    [Argument("roles")]
    public IReadOnlyList<string> Roles { get; init; } = [NodeSelf.Agent, NodeSelf.Writer];

    /// <summary>Number of queues of each destination, which the writers share. It has to be the
    /// same on all nodes.</summary>
    [Argument("shards")]
    [Range(Min = "1", Max = "1024")]
    public int Shards { get; init; } = ShardsDefault;

    /// <summary>Name of the cluster. It prefixes the names of its queues, so that several clusters can use one
    /// broker.</summary>
    [Argument("name")]
    public string Name { get; init; } = NameDefault;

    /// <summary>Display name of this node. Defaults to the host name.</summary>
    [Argument("node_name")]
    public string NodeName { get; init; } = "";

    /// <summary>User for brokers whose URL has none.</summary>
    [Argument("username")]
    public string Username { get; init; } = "";

    /// <summary>Password for <c>username</c>.</summary>
    [Argument("password")]
    public Secret Password { get; init; } = new("");

    /// <summary>File with the password. It is read for each new connection.</summary>
    [Argument("password_file")]
    public string PasswordFile { get; init; } = "";

    /// <summary>Maximum size of each shard's queue. When it is full, the spools of the agents fill.</summary>
    [Argument("shard_max_bytes")]
    [Range(Min = "16MiB")]
    public ByteSize ShardMaxBytes { get; init; } = new(QueueSizes.ShardDefault);

    /// <summary>Maximum size of each parked queue, which holds the data for a failing endpoint outside the shard's
    /// queue. When one is full, the data continues in another, up to 8 for each shard.</summary>
    [Argument("parked_max_bytes")]
    [Range(Min = "16MiB")]
    public ByteSize ParkedMaxBytes { get; init; } = new(QueueSizes.ParkedDefault);

    /// <summary>Maximum size of the dead letters of each destination. At this size, the tenant with the most dead
    /// letters loses its oldest ones.</summary>
    [Argument("dead_letters_max_bytes")]
    [Range(Min = "16MiB")]
    public ByteSize DeadLettersMaxBytes { get; init; } = new(QueueSizes.DeadLettersDefault);

    /// <summary>TLS to brokers with an <c>amqps</c> URL.</summary>
    [Block("tls_config")]
    public TlsOptions Tls { get; init; } = new();

    /// <summary>All of <see cref="Broker"/> and <see cref="Brokers"/>.</summary>
    public IReadOnlyList<Secret> AllBrokers => Broker is { IsEmpty: false } one ? [one, .. Brokers] : Brokers;

    /// <summary>The parsed broker URLs. After validation, all of them are valid.</summary>
    internal IReadOnlyList<BrokerAddress> Addresses =>
        [.. AllBrokers.Select(url => BrokerAddress.TryParse(url.Reveal(), out var address, out _) ? address : null)
            .OfType<BrokerAddress>()];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var url in AllBrokers)
            if (!BrokerAddress.TryParse(url.Reveal(), out _, out var problem)) problems.Add("broker", problem);
        ValidateRoles(Roles, problems);
        if (Name.Length is 0 or > NameLengthMax || !Name.All(IsNameLetter))
        {
            problems.Add("name", $"must have 1 to {NameLengthMax} letters, digits, - and _",
                "it is the prefix of queue names");
        }

        if (!Password.IsEmpty && PasswordFile.Length > 0)
            problems.Add("password_file", "password and password_file are mutually exclusive");
        if ((!Password.IsEmpty || PasswordFile.Length > 0) && Username.Length == 0)
            problems.Add("username", "a password requires a username");
    }

    public static void ValidateRoles(IReadOnlyList<string> roles, OptionProblems problems)
    {
        foreach (var role in roles)
        {
            if (role is not (NodeSelf.Agent or NodeSelf.Writer))
                problems.Add("roles", $"\"{role}\" is not a role", "roles are \"agent\" and \"writer\"");
        }

        if (roles.Count == 0) problems.Add("roles", "at least one role is required",
            "roles are \"agent\" and \"writer\"");
    }

    private static bool IsNameLetter(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_';
}

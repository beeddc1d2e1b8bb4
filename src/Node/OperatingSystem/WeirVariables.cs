namespace Weir.Node.OperatingSystem;

/// <summary>Where an environment variable has an effect.</summary>
internal enum VariableScope
{
    Node,
    BuiltIn,

    /// <summary>On a node that sends notifications.</summary>
    Alerting,

    /// <summary>While a node joins a fleet. It is normal to keep the variable afterwards.</summary>
    Enrolment,

    Fleet,
    Host,
    Writer,

    /// <summary>In a RabbitMQ fleet.</summary>
    Broker,

    /// <summary>In commands or in the service manager, which share the node's environment.</summary>
    Elsewhere,
}

/// <param name="Meaning">Markdown for the reference.</param>
/// <param name="Flag">The flag of <c>weir run</c> that takes precedence.</param>
internal sealed record WeirVariable(string Name, VariableScope Scope, string Meaning, string? Flag = null);

/// <summary>All of Weir's environment variables. The check for unused variables and the table in
/// <c>docs/reference/environment.md</c> use this list.</summary>
internal static class WeirVariables
{
    public const string Prefix = "WEIR_";

    public const string LokiUrl = "WEIR_LOKI_URL";
    public const string LokiUser = "WEIR_LOKI_USER";
    public const string LokiPassword = "WEIR_LOKI_PASSWORD";
    public const string LokiTenant = "WEIR_LOKI_TENANT";
    public const string NotifyUrl = "WEIR_NOTIFY_URL";
    public const string NotifyType = "WEIR_NOTIFY_TYPE";
    public const string NotifyOn = "WEIR_NOTIFY_ON";
    public const string ExternalUrl = "WEIR_EXTERNAL_URL";
    public const string Token = "WEIR_TOKEN";
    public const string ClusterToken = "WEIR_CLUSTER_TOKEN";
    public const string ClusterTokenFile = "WEIR_CLUSTER_TOKEN_FILE";
    public const string NodeName = "WEIR_NODE_NAME";
    public const string ClusterProxyUrl = "WEIR_CLUSTER_PROXY_URL";
    public const string ClusterManaged = "WEIR_CLUSTER_MANAGED";
    public const string ClusterAttribute = "WEIR_CLUSTER_ATTRIBUTE";
    public const string ClusterListenAddress = "WEIR_CLUSTER_LISTEN_ADDR";
    public const string ClusterAdvertiseAddress = "WEIR_CLUSTER_ADVERTISE_ADDR";
    public const string ClusterActorPort = "WEIR_CLUSTER_ACTOR_PORT";
    public const string ClusterDatabase = "WEIR_CLUSTER_DATABASE";
    public const string ClusterShards = "WEIR_CLUSTER_SHARDS";
    public const string ClusterBroker = "WEIR_CLUSTER_BROKER";
    public const string ClusterRoles = "WEIR_CLUSTER_ROLES";
    public const string ClusterName = "WEIR_CLUSTER_NAME";
    public const string ClusterUsername = "WEIR_CLUSTER_USERNAME";
    public const string ClusterPassword = "WEIR_CLUSTER_PASSWORD";
    public const string ClusterPasswordFile = "WEIR_CLUSTER_PASSWORD_FILE";
    public const string Options = "WEIR_OPTIONS";
    public const string ExitOnStdinClose = "WEIR_EXIT_ON_STDIN_CLOSE";
    public const string HandedOver = "WEIR_HANDED_OVER";

    public static IReadOnlyList<WeirVariable> All { get; } =
    [
        new(LokiUrl, VariableScope.BuiltIn, "The push URL of Loki. Without it, lines go to the embedded store."),
        new(LokiUser, VariableScope.BuiltIn, "The user name for basic authentication at that URL."),
        new(LokiPassword, VariableScope.BuiltIn, "The password of that user."),
        new(LokiTenant, VariableScope.BuiltIn, "The tenant of all lines at that URL."),
        new(NotifyUrl, VariableScope.Alerting, "The URL of a [receiver](alerts.md) of notifications."),
        new(NotifyType, VariableScope.Alerting, "Its type, such as alertmanager, webhook, slack or ntfy."),
        new(NotifyOn, VariableScope.Alerting, "The [kinds of messages](alerts.md#what-fires) to send."),
        new(ExternalUrl, VariableScope.Alerting, "The address of the web UI, for links in messages."),
        new(Token, VariableScope.Node, "The token of the web UI and the API. Commands send it.",
            "--server.http.token-file"),
        new(ClusterToken, VariableScope.Enrolment, "A join token.", "--cluster.token-file"),
        new(ClusterTokenFile, VariableScope.Enrolment, "A file with a join token.", "--cluster.token-file"),
        new(NodeName, VariableScope.Fleet, "The name of the node. A host keeps the name that it joined with.",
            "--cluster.node-name"),
        new(ClusterProxyUrl, VariableScope.Host, "The proxy through which a host reaches the writers.",
            "--cluster.proxy-url"),
        new(ClusterManaged, VariableScope.Host, "With `true`, the cluster configures the host.", "--cluster.managed"),
        new(ClusterAttribute, VariableScope.Host, "Pairs such as `role=web` that select a managed host's file.",
            "--cluster.attribute"),
        new(ClusterListenAddress, VariableScope.Writer, "The address on which the writer listens.",
            "--cluster.listen-addr"),
        new(ClusterAdvertiseAddress, VariableScope.Writer, "The address at which other nodes reach the writer.",
            "--cluster.advertise-addr"),
        new(ClusterActorPort, VariableScope.Writer, "The port for membership traffic between writers.",
            "--cluster.actor-port"),
        new(ClusterDatabase, VariableScope.Writer, "The PostgreSQL database for the cluster state.",
            "--cluster.database"),
        new(ClusterShards, VariableScope.Broker, "The number of shards. `weir cluster create` reads it too.",
            "--cluster.shards"),
        new(ClusterBroker, VariableScope.Broker, "Comma-separated RabbitMQ URLs.", "--cluster.broker"),
        new(ClusterRoles, VariableScope.Broker, "`agent`, `writer` or both.", "--cluster.roles"),
        new(ClusterName, VariableScope.Broker, "The name of the cluster on the broker.", "--cluster.name"),
        new(ClusterUsername, VariableScope.Broker, "The RabbitMQ user.", "--cluster.username"),
        new(ClusterPassword, VariableScope.Broker, "The RabbitMQ password.", "--cluster.password-file"),
        new(ClusterPasswordFile, VariableScope.Broker, "A file with that password.", "--cluster.password-file"),
        new(Options, VariableScope.Elsewhere, "The systemd unit appends these flags to `weir run`."),
        new(ExitOnStdinClose, VariableScope.Elsewhere,
            "With `1`, a redirected `weir logs -f` or `weir tail` ends when its standard input closes."),
        new(HandedOver, VariableScope.Elsewhere, "Weir sets it when it starts the build for writers. Do not set it."),
    ];

    public static WeirVariable? Find(string name) => All.FirstOrDefault(variable => variable.Name == name);
}

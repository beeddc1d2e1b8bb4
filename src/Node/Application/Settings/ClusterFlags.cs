using System.CommandLine;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Application.Settings;

/// <summary>The <c>--cluster.*</c> flags. Alloy also has <c>--cluster.name</c> and <c>--cluster.node-name</c>. In Weir,
/// these two have no effect on a standalone node.</summary>
internal sealed class ClusterFlags
{
    private readonly Option<string?> _broker = Text(
        "--cluster.broker",
            "Comma-separated RabbitMQ URLs (amqp:// or amqps://). Use WEIR_CLUSTER_BROKER if they contain a password.");

    private readonly Option<string?> _roles = Text("--cluster.roles",
        "Roles in a RabbitMQ fleet: agent, writer, or both, separated by a comma.");

    private readonly Option<string?> _shards = Text(
        "--cluster.shards", "Number of shards per destination. Set it once, with `weir cluster create`. With RabbitMQ, "
            + "it must be the same on all nodes.");

    private readonly Option<string?> _name = Text(
        "--cluster.name", "Name of the cluster; clusters on one broker need different names.");

    private readonly Option<string?> _nodeName = Text(
        "--cluster.node-name", "Name of this node. Default: the host name.");

    private readonly Option<string?> _username = Text("--cluster.username", "RabbitMQ user name.");

    private readonly Option<string?> _passwordFile = Text(
        "--cluster.password-file", "File with the RabbitMQ password. It is read again for each connection.");

    private readonly Option<string?> _tokenFile = Text(
        "--cluster.token-file", "File with a join token. An enrolled host uses it only if its certificate has expired "
            + "or its writers now belong to the token's cluster. You can also put the token in WEIR_CLUSTER_TOKEN.");

    private readonly Option<bool> _standalone = new("--cluster.standalone-without-token")
    {
        Description = "If no cluster token is configured, ignore a stored host membership and run standalone.",
    };

    private readonly Option<string?> _proxy = Text(WriterProxy.Flag, WriterProxy.Description);

    private readonly Option<string?> _listen = Text(
        "--cluster.listen-addr",
        $"Address on which a writer listens for hosts and other writers. Default: :{WriterAddress.PortDefault}.");

    private readonly Option<string?> _advertise = Text(
        "--cluster.advertise-addr", "Name or address at which other nodes reach this writer. Default: the address of "
            + "the interface with the default route.");

    private readonly Option<string?> _actorPort = Text(
        "--cluster.actor-port", "Port for cluster membership traffic between writers. Default: the listen port + 2.");

    private readonly Option<string?> _database = Text(
        "--cluster.database", "PostgreSQL database for a writer's cluster state, as "
            + "postgres://user:password@host/database. Default: a SQLite file. Use WEIR_CLUSTER_DATABASE if it "
            + "contains a password.");

    public void AddTo(Command command)
    {
        foreach (var option in (Option[])
        [
            _tokenFile, _proxy, _nodeName, _listen, _advertise, _actorPort, _database, _shards, _broker, _roles,
            _name, _username, _passwordFile, _standalone,
        ])
            command.Add(option);
    }

    /// <summary>Reads the fleet settings. A flag that is not given falls back to its environment variable.</summary>
    /// <param name="nodeName">If null, the short host name is used.</param>
    public bool TryReadFleet(ParseResult parsed, string? nodeName, out FleetSettings fleet, out string problem)
    {
        var port = Of(_actorPort, WeirVariables.ClusterActorPort);
        var isPort = ushort.TryParse(port, out var number) && number > 0;
        var token = parsed.GetValue(_tokenFile) is null ? Variable(WeirVariables.ClusterToken) : null;
        var isProxyValid = WriterProxy.TryRead(parsed.GetValue(_proxy), out var proxy);
        fleet = new FleetSettings
        {
            Token = token is null ? null : new Secret(token),
            TokenFile = Of(_tokenFile, WeirVariables.ClusterTokenFile),
            NodeName = nodeName ?? HostName.Short,
            ListenAddress = Of(_listen, WeirVariables.ClusterListenAddress),
            AdvertiseAddress = Of(_advertise, WeirVariables.ClusterAdvertiseAddress),
            ActorPort = isPort ? number : null,
            Database = Of(_database, WeirVariables.ClusterDatabase) is { } database ? new Secret(database) : null,
            Proxy = proxy,
            IsStandaloneWithoutToken = parsed.GetValue(_standalone),
        };
        problem = port is null || isPort ? "" : $"--cluster.actor-port {port}: expected a port from 1 to 65535";
        if (!isProxyValid) problem = WriterProxy.Invalid;
        return problem.Length == 0;

        string? Of(Option<string?> option, string variable) =>
            parsed.GetValue(option) is { Length: > 0 } text ? text : Variable(variable);
        static string? Variable(string name) =>
            Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? text : null;
    }

    public ClusterOverrides Value(ParseResult parsed)
    {
        return new ClusterOverrides(
            Of(_broker) is { } broker ? new Secret(broker) : null, Of(_roles), Of(_shards), Of(_name), Of(_nodeName),
            Of(_username), Password: null, Of(_passwordFile));
        string? Of(Option<string?> option) => parsed.GetValue(option) is { Length: > 0 } text ? text : null;
    }

    private static Option<string?> Text(string name, string description) =>
        new(name) { Description = description, Arity = ArgumentArity.ZeroOrOne };
}

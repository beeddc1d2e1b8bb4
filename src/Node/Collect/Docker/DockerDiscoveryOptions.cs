using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Library;

namespace Weir.Node.Collect.Docker;

/// <summary><c>discovery.docker</c> discovers the containers of a Docker engine and exports them as targets.</summary>
[Component("discovery.docker", Exports = typeof(DockerDiscoveryExports))]
public sealed record DockerDiscoveryOptions : IValidated
{
    /// <summary>Address of the engine: <c>unix://</c>, <c>tcp://</c>, <c>http://</c> or <c>https://</c>.</summary>
    [Argument("host", Required = true)]
    public string Host { get; init; } = "";

    /// <summary>Stays idle and healthy until the <c>unix://</c> socket exists for the first time. After that, a missing
    /// engine is a problem. Alloy does not have this argument.</summary>
    [Argument("optional")]
    public bool Optional { get; init; }

    /// <summary>Port to use for containers that do not expose one.</summary>
    [Argument("port")]
    [Range(Min = "0", Max = "65535")]
    public int Port { get; init; } = 80;

    /// <summary>Address of containers in the host's network.</summary>
    [Argument("host_networking_host")]
    public string HostNetworkingHost { get; init; } = "localhost";

    /// <summary>Whether a container in several networks gets targets only for the first network, sorted by
    /// name.</summary>
    [Argument("match_first_network")]
    public bool MatchFirstNetwork { get; init; } = true;

    /// <summary>How often all containers are listed. Between refreshes, changes are detected from Docker
    /// events.</summary>
    [Argument("refresh_interval")]
    [Range(Min = "1s"), Clamped]
    [Wait]
    public TimeSpan RefreshInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Filters for containers. Filters with different names all have to match. The values of filters with the
    /// same name are combined into one filter.</summary>
    [Block("filter")]
    public IReadOnlyList<DockerFilter> Filters { get; init; } = [];

    /// <summary>How to connect to an engine at a network address.</summary>
    [Inline]
    public HttpClientOptions Http { get; init; } = new();

    internal TargetAddressing Addressing => new(Port, HostNetworkingHost, MatchFirstNetwork);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (DockerHost.ProblemOf(Host) is { } problem) problems.Add("host", problem, DockerHost.Hint);
    }

    /// <summary>Whether the other arguments lead to the same targets.</summary>
    internal bool SameTargets(DockerDiscoveryOptions other) =>
        Host == other.Host && Addressing == other.Addressing && Filters.Count == other.Filters.Count
        && Filters.Zip(other.Filters).All(pair =>
            pair.First.Name == pair.Second.Name && pair.First.Values.SequenceEqual(pair.Second.Values));
}

/// <summary><c>filter</c> restricts the containers that the Docker API lists.</summary>
public sealed record DockerFilter
{
    /// <summary>Name of the filter in the Docker API: <c>label</c>, <c>name</c>, <c>network</c>,
    /// <c>status</c> and others.</summary>
    [Argument("name", Required = true)]
    public string Name { get; init; } = "";

    /// <summary>Values of the filter. For <c>label</c>, Docker requires all of them to match. For filters such as
    /// <c>name</c> and <c>status</c>, one match is enough.</summary>
    [Argument("values", Required = true)]
    public IReadOnlyList<string> Values { get; init; } = [];
}

/// <summary>What <c>discovery.docker</c> exports.</summary>
/// <param name="Targets">Maps of label names to values.</param>
public sealed record DockerDiscoveryExports(
    [property: Export("targets")] IReadOnlyList<IReadOnlyDictionary<string, string>> Targets);

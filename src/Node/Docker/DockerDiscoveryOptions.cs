using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Library;

namespace Weir.Node.Docker;

/// <summary><c>discovery.docker</c> makes targets of the containers of a Docker engine.</summary>
[Component("discovery.docker", Exports = typeof(DockerDiscoveryExports))]
public sealed record DockerDiscoveryOptions : IValidated
{
    /// <summary>Address of the engine: <c>unix://</c>, <c>tcp://</c>, <c>http://</c> or <c>https://</c>.</summary>
    [Argument("host", Required = true)]
    public string Host { get; init; } = "";

    /// <summary>Port of containers that expose none.</summary>
    [Argument("port")]
    [Range(Min = "0", Max = "65535")]
    public int Port { get; init; } = 80;

    /// <summary>Address of containers in the host's network.</summary>
    [Argument("host_networking_host")]
    public string HostNetworkingHost { get; init; } = "localhost";

    /// <summary>Whether containers in several networks only get a target for the first one, by name.</summary>
    [Argument("match_first_network")]
    public bool MatchFirstNetwork { get; init; } = true;

    /// <summary>How often all containers are listed. Between lists, the engine's events tell what changed.</summary>
    [Argument("refresh_interval")]
    [Range(Min = "1s")]
    [Wait]
    public TimeSpan RefreshInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Filters for containers. All of them have to match.</summary>
    [Block("filter")]
    public IReadOnlyList<DockerFilter> Filters { get; init; } = [];

    /// <summary>How to speak to an engine at a network address.</summary>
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

/// <summary><c>filter</c> is a filter of the engine's own list of containers.</summary>
public sealed record DockerFilter
{
    /// <summary>Name of the filter in the Docker API: <c>label</c>, <c>name</c>, <c>network</c>,
    /// <c>status</c> and others.</summary>
    [Argument("name", Required = true)]
    public string Name { get; init; } = "";

    /// <summary>Values of the filter. One of them has to match.</summary>
    [Argument("values", Required = true)]
    public IReadOnlyList<string> Values { get; init; } = [];
}

/// <summary>What <c>discovery.docker</c> exports.</summary>
/// <param name="Targets">Maps of label names to values.</param>
public sealed record DockerDiscoveryExports(
    [property: Export("targets")] IReadOnlyList<IReadOnlyDictionary<string, string>> Targets);

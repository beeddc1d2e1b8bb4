using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Docker;

/// <summary><c>loki.source.docker</c> reads the logs of containers through the API of a Docker engine.</summary>
[Component("loki.source.docker")]
public sealed record DockerSourceOptions : IValidated
{
    /// <summary>Address of the engine: <c>unix://</c>, <c>tcp://</c>, <c>http://</c> or <c>https://</c>.</summary>
    [Argument("host", Required = true)]
    public string Host { get; init; } = "";

    /// <summary>Stays idle and healthy until the <c>unix://</c> socket exists for the first time. After that, a missing
    /// engine is a problem. Alloy does not have this argument.</summary>
    [Argument("optional")]
    public bool Optional { get; init; }

    /// <summary>Containers from <c>discovery.docker</c>. Targets without
    /// <c>__meta_docker_container_id</c> are ignored.</summary>
    [Argument("targets", Required = true)]
    public IReadOnlyList<IReadOnlyDictionary<string, string>> Targets { get; init; } = [];

    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>Labels for every line. They override the target's labels.</summary>
    [Argument("labels")]
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Relabeling rules for each stream. They can use the target's labels and
    /// <c>__meta_docker_container_log_stream</c> (<c>stdout</c> or <c>stderr</c>). Labels that begin with <c>__</c> are
    /// removed afterwards.</summary>
    [Argument("relabel_rules")]
    public RelabelRules RelabelRules { get; init; } = RelabelRules.Empty;

    /// <summary>Also writes a line when a container exits, runs out of memory, restarts or changes health. These lines
    /// have the container's labels and <c>weir_event="container"</c>.</summary>
    [Argument("events")]
    public bool Events { get; init; }

    /// <summary>Whether empty lines are sent, as in Promtail. Otherwise they are skipped, as in Alloy. In a Promtail
    /// file, it is true.</summary>
    [Argument("keep_empty_lines")]
    public bool KeepsEmptyLines { get; init; }

    /// <summary>How often the containers are compared with the targets, in case an event was missed.</summary>
    [Argument("refresh_interval")]
    [Wait]
    [Range(Min = "1s"), Clamped]
    public TimeSpan RefreshInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Promtail or Alloy positions file to resume from, for containers that have no position in
    /// Weir.</summary>
    [Argument("legacy_positions_file")]
    public string LegacyPositionsFile { get; init; } = "";

    /// <summary>How to connect to an engine at a network address.</summary>
    [Block("http_client_config")]
    public HttpClientOptions Http { get; init; } = new();

    internal bool SameEngine(DockerSourceOptions other) =>
        Host == other.Host && OptionEquality.AreEqual(Http, other.Http);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (DockerHost.ProblemOf(Host) is { } problem) problems.Add("host", problem, DockerHost.Hint);
    }
}

using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds components that receive no data, or whose output goes nowhere.</summary>
internal sealed class DeadEndCheck(FleetRole role) : IConfigurationCheck
{
    public const string Code = "dead-end";

    private const string ForwardTo = "forward_to";
    private const string Exporters = "otelcol.exporter.";

    private static readonly string[] Signals = ["logs", "metrics", "traces"];

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        var cluster = configuration.Named("cluster").FirstOrDefault();
        foreach (var component in configuration.Components) Examine(component, cluster, findings);
    }

    private void Examine(ComponentView component, ComponentView? cluster, Findings findings)
    {
        var body = component.Body;
        var isUnused = component.FedBy.Count == 0 && component.UsedBy.Count == 0 && !component.IsMentioned;
        if (!component.IsSource && IsEmpty(body, ForwardTo) && !HasOtherUse(component))
            findings.Add(Code, body.PlaceOf(ForwardTo), "forward_to is empty, so this component's output is dropped",
                EmptySourceCheck.Receivers);
        // A writer's destination is fed by the agents of its cluster.
        var isFedByAgents = (component.IsDestination || component.Name.StartsWith(Exporters, StringComparison.Ordinal))
            && (role.HasFlag(FleetRole.Writer) || cluster?.Body.Texts("roles").Contains("writer") == true);
        if (isUnused && Receives(component.Name) && !isFedByAgents)
            findings.Add(Code, body.Header, $"nothing sends to {component.Id}", GetRemedyForUnused(component));
        if (body.Blocks.FirstOrDefault(block => block.Name == "output") is { } output && !Signals.Any(output.Gives))
            findings.Add(Code, output.Header, "output is empty, so this component's data is dropped",
                "add a consumer for logs, metrics or traces: logs = [otelcol.exporter.otlp.NAME.input]");
        if (isUnused && Finds(component.Name))
            findings.Add(Code, body.Header, $"the targets of {component.Id} are not used",
                $"pass them to a source: targets = {component.Id}."
                + (component.Name == "discovery.relabel" ? "output" : "targets"));
        // An agent of a cluster only names its destination: writers have the endpoints.
        if (cluster is not null || role.HasFlag(FleetRole.Host)) return;
        if (component.Name is "otelcol.exporter.otlp" or "otelcol.exporter.otlphttp"
            && body.Blocks.All(block => block.Name != "client"))
            findings.Add(Code, body.Header, $"{component.Id} has no endpoint, so its sources are blocked",
                "add client { endpoint = … }; only a host in a fleet can omit it");
        if (component.IsDestination && !PushPathCheck.EndpointsOf(component).Any())
            findings.Add(Code, body.Header, $"{component.Id} has no endpoint, so it delivers nothing, "
                + "unless this node is a host of a fleet (`weir doctor --role host PATH`)",
                component.Name == "loki.write"
                    ? "add endpoint { url = \"http://HOST:3100/loki/api/v1/push\" }"
                    : "add endpoint { url = \"http://HOST:9090/api/v1/write\" }");
    }

    /// <summary>Returns the remedy for a component that nothing feeds. If the node's role is unknown, the remedy does
    /// not suggest removing a destination: the file may be a writer's, whose hosts need that destination to deliver
    /// their data.</summary>
    private string GetRemedyForUnused(ComponentView component)
    {
        var connect = TakesTelemetry(component.Name)
            ? $"add {component.Id}.input to the output of a receiver or processor"
            : $"add {component.Id}.receiver to the forward_to of a source or pipeline";
        var mayServeHosts = role == FleetRole.None && (component.IsDestination
            || component.Name is "otelcol.exporter.otlp" or "otelcol.exporter.otlphttp");
        return mayServeHosts
            ? $"{connect}; on a writer of a fleet, keep it for the hosts (`weir doctor --role writer PATH`)"
            : $"{connect}, or remove the component";
    }

    private static bool IsEmpty(BodyView body, string list) =>
        body.AttributeOf(list)?.Value is ArraySyntax { Elements.Count: 0 };

    // loki.relabel is often used only for its exported rules, and loki.process only for its metrics.
    private static bool HasOtherUse(ComponentView component) => component.UsedBy.Count > 0 || component.IsMentioned
        || component.Body.All.Any(body => body.Name == "stage.metrics");

    private static bool Receives(string name) => name is "loki.process" or "loki.relabel" or "loki.write"
        or "loki.echo" or "loki.enrich" or "loki.secretfilter" or "prometheus.relabel" or "prometheus.echo"
        or "prometheus.remote_write" or "otelcol.receiver.loki" or "otelcol.receiver.prometheus"
        or "prometheus.enrich" || TakesTelemetry(name);

    private static bool TakesTelemetry(string name) => name.StartsWith(Exporters, StringComparison.Ordinal)
        || name.StartsWith("otelcol.processor.", StringComparison.Ordinal)
        || name.StartsWith("otelcol.connector.", StringComparison.Ordinal);

    private static bool Finds(string name) =>
        name.StartsWith("discovery.", StringComparison.Ordinal) || name == "local.file_match";
}

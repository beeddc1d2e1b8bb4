using System.Text.Json;
using Weir.Node.Collect.Kubernetes.Targets;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>Builds the jobs of ServiceMonitors and PodMonitors: one for each endpoint, with the same relabeling rules
/// as in Alloy.</summary>
internal static class EndpointJobs
{
    private const string Meta = Rule.Meta;
    private const string PortName = Meta + "pod_container_port_name";
    private const string PortNumber = Meta + "pod_container_port_number";

    public static IEnumerable<JobPlan> OfServices(MonitorReader reader)
    {
        var (role, kind) = reader.Options.Role == ServiceRole.EndpointSlice
            ? (KubernetesRole.EndpointSlice, "endpointslice") : (KubernetesRole.Endpoints, "endpoint");
        return Read(reader, "serviceMonitor", "endpoints", role, one => RulesOfService(reader.Spec, one, kind));
    }

    public static IEnumerable<JobPlan> OfPods(MonitorReader reader) =>
        Read(reader, "podMonitor", "podMetricsEndpoints", KubernetesRole.Pod, one => RulesOfPod(reader, one));

    private static IEnumerable<JobPlan> Read(
        MonitorReader reader, string prefix, string list, KubernetesRole role,
        Func<SpecField, IEnumerable<RuleOptions>> rulesOf)
    {
        var sources = reader.ReadSelection(reader.Spec, role);
        return reader.Spec[list].Items(MonitorReader.PartsMax).Select((endpoint, at) => reader.CreateJob(
            reader.ReadScrape(endpoint, endpoint, endpoint["interval"]) with
            {
                JobName = $"{prefix}/{reader.Key}/{at}", MetricsPath = endpoint["path"].TextOr("/metrics"),
            },
            endpoint, sources, rulesOf(endpoint).Concat(LastRules(endpoint))));
    }

    /// <param name="kind">The role's prefix in label names, such as "endpoint" in <c>endpoint_port_name</c>.</param>
    private static IEnumerable<RuleOptions> RulesOfService(SpecField spec, SpecField endpoint, string kind)
    {
        if (KeepPort(endpoint, $"{Meta}{kind}_port_name") is { } port) yield return port;
        string[] target = [$"{Meta}{kind}_address_target_kind", $"{Meta}{kind}_address_target_name"];
        yield return new RuleOptions { SourceLabels = target, Regex = "Node;(.*)", TargetLabel = "node" };
        yield return Rule.Copy($"{Meta}service_name", "service");
        foreach (var rule in RulesOfContainer(endpoint)) yield return rule;
        foreach (var name in spec["targetLabels"].Texts()) yield return Rule.CopyLabel("service", name);
        foreach (var name in spec["podTargetLabels"].Texts()) yield return Rule.CopyLabel("pod", name);
        yield return Rule.Copy($"{Meta}service_name", "job");
        if (spec["jobLabel"].Text is { Length: > 0 } job) yield return Rule.CopyLabel("service", job, "job");
    }

    private static IEnumerable<RuleOptions> RulesOfPod(MonitorReader reader, SpecField endpoint)
    {
        if (endpoint["port"].Text.Length == 0 && endpoint["portNumber"].Number is > 0 and var number)
            yield return Rule.Keep(PortNumber, $"{number}");
        else if (KeepPort(endpoint, PortName) is { } port) yield return port;
        foreach (var rule in RulesOfContainer(endpoint)) yield return rule;
        foreach (var name in reader.Spec["podTargetLabels"].Texts()) yield return Rule.CopyLabel("pod", name);
        yield return Rule.Set("job", reader.Key);
        if (reader.Spec["jobLabel"].Text is { Length: > 0 } job) yield return Rule.CopyLabel("pod", job, "job");
    }

    private static IEnumerable<RuleOptions> RulesOfContainer(SpecField endpoint)
    {
        if (endpoint["filterRunning"].Flag ?? true)
            yield return Rule.Keep($"{Meta}pod_phase", "Failed|Succeeded") with { Action = RelabelAction.Drop };
        yield return Rule.Copy($"{Meta}namespace", "namespace");
        yield return Rule.Copy($"{Meta}pod_container_name", "container");
        yield return Rule.Copy($"{Meta}pod_name", "pod");
    }

    private static IEnumerable<RuleOptions> LastRules(SpecField endpoint)
    {
        if (endpoint["port"].TextOr(TargetPortOf(endpoint)) is { Length: > 0 } port)
            yield return Rule.Set("endpoint", port);
        foreach (var rule in Rule.Read(endpoint["relabelings"])) yield return rule;
    }

    /// <param name="label">The label that <c>port</c> is compared with.</param>
    /// <returns>The rule that keeps only the selected port, or null if all ports are scraped.</returns>
    private static RuleOptions? KeepPort(SpecField endpoint, string label)
    {
        var (port, target) = (endpoint["port"], endpoint["targetPort"]);
        if (port.Text.Length > 0) return port.Checked(Rule.Keep(label, port.Text));
        return TargetPortOf(endpoint) is not ("" or "0") and var given
            ? target.Checked(Rule.Keep(IsNumber(target) ? PortNumber : PortName, given)) : null;
    }

    /// <summary>Returns an endpoint's <c>targetPort</c> as a name or a number, or "" if it is not set.</summary>
    private static string TargetPortOf(SpecField endpoint) =>
        endpoint["targetPort"] is var port && IsNumber(port) ? $"{port.Number}" : port.Text;

    private static bool IsNumber(SpecField port) => port.Value.ValueKind == JsonValueKind.Number;
}

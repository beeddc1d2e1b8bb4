using System.Text.Json;
using Weir.Node.Collect.Kubernetes.Api;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>A resource of the Prometheus Operator, of any kind.</summary>
internal sealed record MonitorObject : KubernetesObject
{
    /// <summary>The unparsed spec. It is parsed later, so that an error in one resource does not fail the whole
    /// listing.</summary>
    public JsonElement Spec { get; init; }
}

/// <summary>A kind of resources of the Prometheus Operator.</summary>
/// <param name="Name">As in <c>kind: ServiceMonitor</c>.</param>
/// <param name="Plural">The plural name, as used in API paths and RBAC roles.</param>
/// <param name="ReadJobs">Makes the jobs of one resource.</param>
internal sealed record MonitorKind(
    string Name, string Version, string Plural, Func<MonitorReader, IEnumerable<JobPlan>> ReadJobs)
{
    /// <summary>Whether a name is valid for a namespace. Other text could change the API path into which it is
    /// inserted.</summary>
    public static bool IsNamespace(string name) =>
        name.Length is > 0 and <= 63 && name.All(one => one is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-');

    /// <param name="namespace">The namespace, or "" for all namespaces.</param>
    public string PathIn(string @namespace) =>
        $"apis/monitoring.coreos.com/{Version}/{(@namespace.Length == 0 ? "" : $"namespaces/{@namespace}/")}{Plural}";
}

using System.Text.Json;
using Weir.Node.Watch.HostChecks.Workloads.Facts;

namespace Weir.Node.Tests.Watch.HostChecks.Workloads;

/// <summary>Writes small objects of the namespace shop, in JSON with single quotes.</summary>
internal static class ClusterObjects
{
    public const string Running = "'ready': true, 'state': {'running': {}}";
    public const string Unready = "'state': {'running': {}}";

    public static string Ago(this ClusterRig rig, int seconds) => $"'{rig.Time.GetUtcNow().AddSeconds(-seconds):s}Z'";

    public static string Owner(string kind, string name) =>
        $"'ownerReferences': [{{'kind': '{kind}', 'name': '{name}', 'controller': true}}],";

    public static string Condition(this ClusterRig rig, string type, bool isTrue, int ago = 0) =>
        $"'conditions': [{{'type': '{type}', 'status': '{isTrue}', 'lastTransitionTime': {rig.Ago(ago)}}}],";

    public static string BackOff(this ClusterRig rig, int code = 1, string reason = "Error", int ranFor = 1) => $$"""
        'state': {'waiting': {'reason': 'CrashLoopBackOff'} }, 'lastState': {'terminated': {
          'exitCode': {{code}}, 'reason': '{{reason}}', 'startedAt': {{rig.Ago(ranFor)}}, 'finishedAt': {{rig.Ago(0)}}
        } }
        """;

    public static void Put(
        this ClusterRig rig, string kind, string name, string metadata = "", string spec = "", string status = "")
    {
        var json = $$"""
            {'kind': '{{kind}}', 'spec': { {{spec}} }, 'status': { {{status}} },
             'metadata': {'name': '{{name}}', 'namespace': '{{(kind == "Node" ? "" : "shop")}}', {{metadata}} } }
            """;
        rig.Put(JsonElement.Parse(json.Replace('\'', '"'), new JsonDocumentOptions { AllowTrailingCommas = true }));
    }

    /// <summary>A pod on the node n1, which has just become ready or unready.</summary>
    public static void PutPod(this ClusterRig rig, string name, string metadata, string container, int age = 3600) =>
        rig.Put("Pod", name, $"{metadata} 'creationTimestamp': {rig.Ago(age)}", "'nodeName': 'n1'", $$"""
            'phase': 'Running', 'startTime': {{rig.Ago(age)}}, {{rig.Condition("Ready", container == Running)}}
            'containerStatuses': [{'name': 'app', {{container}} }]
            """);

    /// <summary>The StatefulSet db, which is rolled out, and its ready pods from db-1 on.</summary>
    public static void PutSet(this ClusterRig rig, int wanted, int ready, string metadata = "")
    {
        rig.Put("StatefulSet", "db", metadata, $"'replicas': {wanted}",
            $"'updatedReplicas': {wanted}, 'availableReplicas': {ready}");
        for (var i = 1; i <= ready; i++) rig.PutPod($"db-{i}", Owner("StatefulSet", "db"), Running);
    }

    /// <param name="about">As KIND/NAME, and optionally /CONTAINER.</param>
    public static void Warn(this ClusterRig rig, string about, string reason, string text, int ago = 0, int count = 1)
    {
        var parts = $"{about}/".Split('/');
        var json = $$"""
            {'kind': 'Event', 'metadata': {'name': '{{about}}{{text}}'}, 'reason': '{{reason}}', 'message': '{{text}}',
             'count': {{count}}, 'lastTimestamp': {{rig.Ago(ago)}}, 'involvedObject': {'kind': '{{parts[0]}}',
               'namespace': 'shop', 'name': '{{parts[1]}}', 'fieldPath': 'spec.containers{{{parts[2]}}}'} }
            """;
        rig.Put(JsonElement.Parse(json.Replace('\'', '"')));
    }

    public static void Remove(this ClusterRig rig, string kind, string name) =>
        rig.Remove(new ObjectKey(kind, "shop", name));
}

using System.Text.Json;

namespace Weir.Node.Watch.HostChecks.Workloads.Facts;

/// <summary>The fields that the watcher keeps of a Kubernetes node.</summary>
/// <param name="ReadySince">Milliseconds since the epoch.</param>
internal sealed record NodeFacts(string Name, bool IsReady, long ReadySince, bool IsCordoned)
{
    public static NodeFacts Read(ObjectKey key, JsonElement json)
    {
        var ready = json.Find("status").FindCondition("Ready", isTrue: true);
        var isCordoned = json.Find("spec").IsTrue("unschedulable");
        return new NodeFacts(key.Name, ready.IsObject(), ready.ReadTransition(), isCordoned);
    }
}

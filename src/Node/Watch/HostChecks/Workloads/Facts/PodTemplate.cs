using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text.Json;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Workloads.Facts;

/// <summary>A pod template, as its images and a hash of everything else.</summary>
internal sealed record PodTemplate(ulong Hash, string[] Images)
{
    public string Image => Images.FirstOrDefault() ?? "";

    public static PodTemplate Read(JsonElement template)
    {
        var hash = new XxHash64();
        var spec = template.Find("spec");
        if (spec.IsObject()) hash.Append(JsonMarshal.GetRawUtf8Value(spec));
        // Leave two values out of the hash: the label that a Deployment adds to each ReplicaSet, and the annotation
        // that `kubectl rollout restart` sets.
        Append(hash, template.Find("metadata").Find("labels"), ignored: "pod-template-hash");
        Append(hash, template.Find("metadata").Find("annotations"), ignored: "kubectl.kubernetes.io/restartedAt");
        var containers = spec.ListItems("containers").Concat(spec.ListItems("initContainers"));
        return new PodTemplate(
            hash.GetCurrentHashAsUInt64(), [.. containers.Select(container => container.ReadText("image"))]);
    }

    /// <summary>Describes the change from a former template. It names the first image that was replaced, which may be a
    /// sidecar's.</summary>
    public Deploy CreateDeploy(PodTemplate former, ObjectKey workload, long at)
    {
        var from = former.Images.Except(Images).FirstOrDefault();
        var to = Images.Except(former.Images).FirstOrDefault();
        var isReplaced = from is not null && to is not null;
        return new Deploy
        {
            Project = workload.Namespace, Service = workload.Name, At = at, IsRollout = true,
            From = new ServiceVersion { Image = isReplaced ? from : former.Image },
            To = new ServiceVersion { Image = isReplaced ? to : Image },
        };
    }

    private static void Append(XxHash64 hash, JsonElement map, string ignored)
    {
        if (!map.IsObject()) return;
        foreach (var entry in map.EnumerateObject())
        {
            if (entry.NameEquals(ignored)) continue;
            hash.Append(JsonMarshal.GetRawUtf8PropertyName(entry));
            hash.Append(JsonMarshal.GetRawUtf8Value(entry.Value));
        }
    }
}

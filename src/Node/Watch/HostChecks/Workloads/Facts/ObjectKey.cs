using System.Text.Json;
using Weir.Node.Watch.HostChecks.Model;

namespace Weir.Node.Watch.HostChecks.Workloads.Facts;

/// <summary>Identifies an object of a cluster.</summary>
/// <param name="Kind">One of <see cref="Kinds"/>, or that of a custom resource.</param>
internal readonly record struct ObjectKey(string Kind, string Namespace, string Name)
{
    public ServiceKey Service => new(Namespace, Name);

    /// <summary>The object as kubectl names it, such as <c>deployment/api</c>.</summary>
    public string Resource => $"{Kind.ToLowerInvariant()}/{Name}";

    public static ObjectKey Read(string kind, JsonElement json)
    {
        var metadata = json.Find("metadata");
        return new ObjectKey(kind, metadata.ReadText("namespace"), metadata.ReadText("name"));
    }

    /// <returns>Null if no controller owns the object.</returns>
    public ObjectKey? ReadOwner(JsonElement metadata)
    {
        var owner = metadata.ListItems("ownerReferences").FirstOrDefault(reference => reference.IsTrue("controller"));
        var kind = owner.ReadText("kind");
        // A static pod names its node as its controller.
        return kind is "" or Kinds.Node ? null : new ObjectKey(kind, Namespace, owner.ReadText("name"));
    }
}

/// <summary>The kinds of objects that the watcher reads.</summary>
internal static class Kinds
{
    public const string Pod = "Pod";
    public const string Deployment = "Deployment";
    public const string ReplicaSet = "ReplicaSet";
    public const string StatefulSet = "StatefulSet";
    public const string DaemonSet = "DaemonSet";
    public const string Job = "Job";
    public const string CronJob = "CronJob";
    public const string Node = "Node";
    public const string Event = "Event";

    public static IReadOnlyList<string> Apps { get; } = [Deployment, ReplicaSet, StatefulSet, DaemonSet];

    public static IReadOnlyList<string> Batch { get; } = [Job, CronJob];

    /// <param name="space">"" for all namespaces.</param>
    public static string GetPath(string kind, string space)
    {
        var group = "api/v1";
        if (Apps.Contains(kind)) group = "apis/apps/v1";
        if (Batch.Contains(kind)) group = "apis/batch/v1";
        var scope = space.Length == 0 ? "" : $"namespaces/{Uri.EscapeDataString(space)}/";
        return $"{group}/{scope}{kind.ToLowerInvariant()}s";
    }
}

using System.Text.Json;

namespace Weir.Node.HostChecks.Workloads.Facts;

/// <summary>An event of the type Warning.</summary>
/// <param name="At">Its last occurrence, in milliseconds since the epoch.</param>
internal sealed record WarningFacts(ObjectKey About, string Reason, string Message, int Count, long At)
{
    /// <summary>The pod's status says only "ContainerCreating" then. A volume that is still attached to another node
    /// has another message: that takes minutes after a drain.</summary>
    public bool BlocksStart => Reason == "FailedCreatePodSandBox"
        || (Reason == "FailedMount" && Message.StartsWith("MountVolume.SetUp failed", StringComparison.Ordinal));

    public static WarningFacts Read(JsonElement json)
    {
        var about = json.Find("involvedObject");
        var series = json.Find("series");
        long[] times =
        [
            series.ReadTime("lastObservedTime"), json.ReadTime("lastTimestamp"), json.ReadTime("eventTime"),
            json.Find("metadata").ReadTime("creationTimestamp"),
        ];
        return new WarningFacts(
            new ObjectKey(about.ReadText("kind"), about.ReadText("namespace"), about.ReadText("name")),
            json.ReadText("reason"), json.ReadMessage(),
            Math.Max(1, Math.Max(json.ReadNumber("count"), series.ReadNumber("count"))),
            Array.Find(times, time => time > 0));
    }
}

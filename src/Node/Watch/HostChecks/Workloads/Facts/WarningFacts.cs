using System.Text.Json;
using System.Text.RegularExpressions;
using Weir.Node.Watch.HostChecks.Model;

namespace Weir.Node.Watch.HostChecks.Workloads.Facts;

internal enum PodProbe : byte { None, Readiness, Liveness, Startup }

/// <summary>An event of the type Warning.</summary>
/// <param name="At">The event's last occurrence, in milliseconds since the epoch.</param>
internal sealed partial record WarningFacts(ObjectKey About, string Reason, string Message, int Count, long At)
{
    /// <summary>Whether the warning explains why a pod cannot start, while its status shows only "ContainerCreating". A
    /// volume that is still attached to another node has a different message and does not count, because detaching
    /// takes minutes after a drain.</summary>
    public bool BlocksStart => Reason == "FailedCreatePodSandBox"
        || (Reason == "FailedMount" && Message.StartsWith("MountVolume.SetUp failed", StringComparison.Ordinal));

    /// <summary>The API server has rejected a pod of this controller.</summary>
    public bool BlocksCreation => Reason == "FailedCreate";

    /// <summary>Whether any workload rule uses this warning.</summary>
    public bool IsEvidence => BlocksStart || BlocksCreation || Probe != PodProbe.None;

    public long FirstAt { get; private init; }

    /// <summary>The UID of the involved object; "" if the event has none. It is needed because a StatefulSet reuses pod
    /// names.</summary>
    public string Uid { get; private init; } = "";

    /// <summary>The container's name; "" unless the event is about one container.</summary>
    public string Container { get; private init; } = "";

    /// <summary>The probe that has failed.</summary>
    public PodProbe Probe { get; private init; }

    public static WarningFacts Read(JsonElement json)
    {
        var about = json.Find("involvedObject");
        var series = json.Find("series");
        long[] times =
        [
            series.ReadTime("lastObservedTime"), json.ReadTime("lastTimestamp"), json.ReadTime("eventTime"),
            json.Find("metadata").ReadTime("creationTimestamp"),
        ];
        var message = json.ReadText("message").Trim();
        var probe = json.ReadText("reason") == "Unhealthy" ? FindProbe(message) : PodProbe.None;
        // Removes URL queries, because notifications quote the message, and a probe's URL can contain a token.
        if (probe != PodProbe.None) message = UrlQuery().Replace(message, "$1").ReplaceLineEndings(" ");
        return new WarningFacts(
            new ObjectKey(about.ReadText("kind"), about.ReadText("namespace"), about.ReadText("name")),
            json.ReadText("reason"), CauseText.Shorten(message),
            Math.Max(1, Math.Max(json.ReadNumber("count"), series.ReadNumber("count"))),
            Array.Find(times, time => time > 0))
        {
            FirstAt = times.Append(json.ReadTime("firstTimestamp")).Where(time => time > 0).DefaultIfEmpty().Min(),
            Uid = about.ReadText("uid"),
            Container = about.ReadText("fieldPath").Split('{', '}').ElementAtOrDefault(1) ?? "",
            Probe = probe,
        };
    }

    public bool IsAbout(ObjectKey key, string uid) => About == key && (Uid.Length == 0 || Uid == uid);

    /// <summary>Finds the kind of probe in an event's message, the only place where the kubelet names it. The message
    /// may have a prefix for combined events.</summary>
    private static PodProbe FindProbe(string message) => Array.Find(
        Enum.GetValues<PodProbe>(), kind => message.Contains($"{kind} probe failed", StringComparison.Ordinal));

    [GeneratedRegex("""(https?://[^\s"?]+)\?[^\s"]*""")]
    private static partial Regex UrlQuery();
}

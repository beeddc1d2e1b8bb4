using System.Text.Json;
using System.Text.RegularExpressions;
using Weir.Node.HostChecks.Model;

namespace Weir.Node.HostChecks.Workloads.Facts;

internal enum ProbeKind : byte { None, Readiness, Liveness, Startup }

/// <summary>An event of the type Warning.</summary>
/// <param name="At">Its last occurrence, in milliseconds since the epoch.</param>
internal sealed partial record WarningFacts(ObjectKey About, string Reason, string Message, int Count, long At)
{
    /// <summary>The pod's status says only "ContainerCreating" then. A volume that is still attached to another node
    /// has another message: that takes minutes after a drain.</summary>
    public bool BlocksStart => Reason == "FailedCreatePodSandBox"
        || (Reason == "FailedMount" && Message.StartsWith("MountVolume.SetUp failed", StringComparison.Ordinal));

    /// <summary>The API server has rejected a pod of this controller.</summary>
    public bool BlocksCreation => Reason == "FailedCreate";

    /// <summary>Whether a rule reads it.</summary>
    public bool IsEvidence => BlocksStart || BlocksCreation || Probe != ProbeKind.None;

    public long FirstAt { get; private init; }

    /// <summary>A StatefulSet gives each new pod the name of the last. "" if the event does not say.</summary>
    public string Uid { get; private init; } = "";

    /// <summary>"" unless it is about one container.</summary>
    public string Container { get; private init; } = "";

    /// <summary>The probe that has failed.</summary>
    public ProbeKind Probe { get; private init; }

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
        var probe = json.ReadText("reason") == "Unhealthy" ? FindProbe(message) : ProbeKind.None;
        // Notifications quote it, and the query of a probe's URL can have a token.
        if (probe != ProbeKind.None) message = UrlQuery().Replace(message, "$1").ReplaceLineEndings(" ");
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

    /// <summary>The kubelet names the probe only in its message, which may have a prefix for combined events.</summary>
    private static ProbeKind FindProbe(string message) => Array.Find(
        Enum.GetValues<ProbeKind>(), kind => message.Contains($"{kind} probe failed", StringComparison.Ordinal));

    [GeneratedRegex("""(https?://[^\s"?]+)\?[^\s"]*""")]
    private static partial Regex UrlQuery();
}

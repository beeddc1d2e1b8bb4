using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Services;

/// <summary>Decides whether silences cover a service's trouble before it has become a finding, using the labels that
/// the finding would have. Pure.</summary>
/// <param name="now">Milliseconds since the epoch.</param>
internal sealed class TroubleSilences(IReadOnlyList<SilenceRecord> silences, long now)
{
    /// <returns>Null for a service without an instance in trouble.</returns>
    public bool? Covers(List<Share> shares)
    {
        var troubled = shares.SelectMany(share => share.Part.Containers, (share, instance) => (share.Host, instance))
            .Where(own => !WorkloadParts.IsPod(own.instance) && !own.instance.IsOneOff)
            .Where(own => ServiceJudge.GetTrouble(own.instance) != ServiceTrouble.None).ToList();
        if (troubled.Count == 0) return null;
        return troubled.TrueForAll(own => silences.Any(silence => Mutes(silence, own.Host, own.instance)));
    }

    private bool Mutes(SilenceRecord silence, string host, InstancePart instance)
    {
        var finding = new AlertRecord { Labels = { ["service"] = instance.Owner } };
        var isWorkload = instance.Platform == PlatformKind.Kubernetes;
        finding.Labels[isWorkload ? "namespace" : "project"] = instance.Project;
        if (!isWorkload) finding.Labels["node"] = host;
        // It is not known yet which finding the trouble will become, so a silence of any finding about this service
        // counts.
        var name = silence.Matchers.GetValueOrDefault("alertname");
        if (silence.Matchers.ContainsKey("service") && HostCheckKind.All.Any(kind => kind.Name == name))
        {
            finding.Labels["alertname"] = name!;
            finding.Labels["severity"] = silence.Matchers.GetValueOrDefault("severity", "");
        }

        return AlertMemory.Mutes(silence, finding, now);
    }
}

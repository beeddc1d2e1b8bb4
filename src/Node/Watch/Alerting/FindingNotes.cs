using Weir.Node.Watch.Alerting.Rules;

namespace Weir.Node.Watch.Alerting;

/// <summary>Writes the notes that explain which findings are not sent, and how to enable them. The API and <c>weir
/// alerts</c> share these sentences, in which backticks mark settings. Has no side effects.</summary>
internal static class FindingNotes
{
    /// <param name="advisesEarly">Advise about host findings even if there is none yet, unless workloads are
    /// checked.</param>
    public static IEnumerable<string> List(AlertsAnswer answer, bool advisesEarly)
    {
        var findings = answer.Alerts.Where(alert => alert.Check is not null).ToList();
        var hasHostFinding = findings.Exists(finding => !finding.IsOfWorkload);
        if (!answer.SendsHostFindings && (hasHostFinding || (advisesEarly && answer.ChecksWorkloads != true)))
        {
            yield return "The findings of host checks are not sent. To be notified, configure a receiver, and add "
                + $"`host` to `{NotifyOn.Variable}` or `host_checks {{ }}` to the `alerting` block.";
        }

        if (answer.WithholdsWorkloadFindings)
        {
            var role = answer.Role == "writer" ? "writers" : "events";
            yield return "The findings about Kubernetes workloads are not sent. To be notified, configure a receiver, "
                + $"and add `workloads` to `{NotifyOn.Variable}` (Helm: `{role}.alerting.notifyOn`).";
        }

        var unmatched = findings.Where(finding => finding.HasReceiver == false && IsRequested(finding, answer))
            .Select(finding => finding.Name).Distinct().ToList();
        if (unmatched.Count > 0)
        {
            yield return $"No receiver matches some findings, so they are not sent: {string.Join(", ", unmatched)}. "
                + "Check `match` and `tenants` of the receivers.";
        }

        if (answer.LacksWorkloadWatcher)
        {
            yield return "Notifications about workloads are requested, but no node watches Kubernetes workloads. Add a "
                + "`workloads` block to `loki.source.kubernetes_events` (Helm: `events.workloads.enabled=true`).";
        }

        var checksNothing = answer is { ChecksContainers: false, ChecksUnits: false, ChecksWorkloads: false };
        if (checksNothing && answer.SendsHostFindings && answer.Evaluator.Length > 0)
        {
            yield return "No containers or systemd units are being checked. A node checks units only if it reads its "
                + "host's journal: add a journal source, which can be limited with `matches`, such as `_PID=1`.";
        }
    }

    private static bool IsRequested(AlertView finding, AlertsAnswer answer)
    {
        if (finding.IsOfWorkload) return answer.ChecksWorkloads == true && !answer.WithholdsWorkloadFindings;
        return answer.SendsHostFindings;
    }
}

using System.Globalization;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Writers;

namespace Weir.Routing.Cluster.Overview;

/// <summary>What to do about the last answer or failure of an endpoint.</summary>
internal static class LaneRemedy
{
    private const string Status = "status ";
    private const string ApplyCredentials = "`weir reload`, or restart Weir if they come from the environment";

    // What the failure says, and what helps; the first that fits counts.
    private static readonly (string Text, string Remedy)[] Failures =
    [
        ("cannot be resolved", "check the host name in the endpoint's url, and this node's DNS servers"),
        ("Connection refused", "check that the server is running and listening at this address; Weir sends the backlog "
            + "when it is reachable"),
        ("certificate", "check ca_file and server_name in the endpoint's tls_config"),
        ("TLS", "check the endpoint's tls_config, and that the server uses TLS on this port"),
        ("No route to host", "check the firewall and the network routes"),
        ("Network is unreachable", "check the firewall and the network routes"),
        ("no answer within", "check whether the server is overloaded or a firewall is dropping the traffic"),
        ("_file: ", "check that this file exists and that Weir's user can read it; Weir then retries automatically"),
    ];

    public static string Of(LaneView lane)
    {
        var text = lane.LastError;
        if (IsLabelExplosion(text))
        {
            return "labels create too many streams: move those with many values to structured metadata "
                + "(cardinality_guard { action = \"demote\" } in loki.write)";
        }

        return StatusOf(text) switch
        {
            500 when lane.Key.IsSetAside =>
                "check the server's log for this stream, which Weir retries every minute without delaying the others; "
                + $"to delete its backlog, run `weir lanes discard {lane.Id} --set-aside`",
            > 0 when text.EndsWith(Reconciliation.Asked, StringComparison.Ordinal) =>
                "Weir will soon resend the push without checking for duplicates; the reconcile block of loki.write "
                + "configures that check",
            _ when text.Contains(TenantIds.NotSendable, StringComparison.Ordinal) || AnswerText.IsInvalidTenant(text) =>
                "correct the endpoint's tenant id, then `weir reload`",
            400 when AnswerText.IsWrongPath(text) => "correct the path in the endpoint's url, then `weir reload`",
            401 or 403 when lane.Tenant.Length > 0 =>
                "check user, password or token of the endpoint or its tenant entry (`weir tenants` shows which), and "
                + $"whether they may write for this tenant; then {ApplyCredentials}",
            401 or 403 => $"check user, password or token of the endpoint, then {ApplyCredentials}",
            404 when text.Contains("--store.enabled", StringComparison.Ordinal) =>
                "start the node at this address with --store.enabled, or give the endpoint the url of a Loki",
            260 => "ingestion is blocked for this tenant: contact the endpoint's operator",
            429 => "raise this tenant's rate limit, or send less (stage.drop, stage.sampling)",
            >= 200 and < 400 or 404 or 405 =>
                "check the endpoint's url, then `weir reload`: Loki accepts pushes at /loki/api/v1/push",
            >= 500 => "check the server's log; Weir sends the backlog when the server recovers",
            > 0 => "check the endpoint's url, user and password, then `weir reload`",
            _ => Failures.FirstOrDefault(one => text.Contains(one.Text, StringComparison.Ordinal)).Remedy
                ?? "check that the server is healthy; Weir retries automatically",
        };
    }

    /// <summary>Loki's own words for a tenant with too many streams.</summary>
    public static bool IsLabelExplosion(string text) =>
        text.Contains("active stream limit", StringComparison.OrdinalIgnoreCase)
        || text.Contains("stream limit exceeded", StringComparison.OrdinalIgnoreCase);

    private static int StatusOf(string text)
    {
        var at = text.IndexOf(Status, StringComparison.Ordinal);
        return at >= 0 && text.Length >= at + Status.Length + 3 && int.TryParse(
            text.AsSpan(at + Status.Length, 3), NumberStyles.None, CultureInfo.InvariantCulture, out var status)
            ? status : 0;
    }
}

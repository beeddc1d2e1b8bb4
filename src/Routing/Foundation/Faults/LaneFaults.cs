namespace Weir.Routing.Foundation.Faults;

/// <summary>Reasons for which a lane does not send its backlog. The subject is the lane's id.</summary>
internal static class LaneFaults
{
    private const string Late = "WeirDeliveryLate";

    private const string GetRid =
        "run [[{can_move:if}`weir lanes move {subject} ENDPOINT` or ]]`weir lanes discard {subject} --force`";

    public static readonly FaultKind TenantHeld = new("lane.tenant_held", FaultLevel.Error)
    {
        Meaning = "The endpoint has tenant entries, but none for this tenant. Its data stays in the spool.",
        Cause = "no tenant entry for [[\"{tenant}\"]][[{no_tenant:if}data without a tenant]]",
        Remedy = "[[{tenant:if}add it to the endpoint as a tenant block or in tenants_file, or if it does not belong "
            + "there, set other_tenants = \"skip\" and ]]"
            + "[[{no_tenant:if}give the endpoint a tenant_id that has an entry, or ]]" + GetRid,
        Runbook = Late,
    };

    public static readonly FaultKind TenantUnusable = new("lane.tenant_unusable", FaultLevel.Error)
    {
        Meaning = "The tenant's data is held because of an error in `tenants_file`.",
        Cause = "no tenant entry[[ for \"{tenant}\"]] can be used[[: {error}]]",
        Remedy = "fix tenants_file; Weir reads it again automatically",
        Runbook = Late,
    };

    public static readonly FaultKind Unrouted = new("lane.unrouted", FaultLevel.Error)
    {
        Meaning = "No endpoint of the destination accepts this tenant. Its data stays in the spool.",
        Cause = "every endpoint skips this tenant",
        Remedy = "add a tenant entry for it to an endpoint, or `weir lanes discard {subject} --force`",
        Runbook = Late,
    };

    public static readonly FaultKind TenantForbidden = new("lane.tenant_forbidden", FaultLevel.Error)
    {
        Meaning = "The host's join token limits it to other tenants.",
        Cause = "the writer rejected the tenant[[ \"{tenant}\"]], for which the host is not enrolled",
        Remedy = "join it again with a token from `weir cluster token --tenant`, or change the tenant in its pipeline",
        Runbook = "WeirWriterRefusesHosts",
    };

    public static readonly FaultKind NoDestination = new("lane.no_destination", FaultLevel.Error)
    {
        Meaning = "The host reaches the writers, but their configuration has no matching destination.",
        Cause = "no writer has endpoints for this destination",
        Remedy = "add it to the configuration of the writers, with the same label and with any endpoint that this "
            + "host declares",
        Runbook = Late,
    };
}

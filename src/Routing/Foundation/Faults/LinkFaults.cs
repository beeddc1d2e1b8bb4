namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults between a host and its writers. When a writer rejects a host, both nodes log the same fault, so its
/// text must make sense in either log.</summary>
internal static class LinkFaults
{
    private const string CutOff = "WeirHostCutOff";
    private const string RefusesHosts = "WeirWriterRefusesHosts";

    public static readonly FaultKind Unreachable = new("link.unreachable", FaultLevel.Error)
    {
        Meaning = "The host cannot reach a writer. Its data stays in the spool.",
        Cause = "no writer is reachable[[: {address}]][[: {error}]]",
        Remedy = "[[{is_proxy:unless}check that the writers are running and that this host can reach their port; if "
            + "all have new addresses, run `weir cluster join TOKEN` with a new token]][[{is_proxy:if}check the user "
            + "and password in --cluster.proxy-url, and that the proxy allows CONNECT to this address and port]]",
        Runbook = CutOff,
    };

    public static readonly FaultKind SingleWriter = new("link.single_writer", FaultLevel.Note)
    {
        Meaning = "The fleet has several writers, but the host reaches only one of them.",
        Cause = "delivery stops if the writer at {subject} fails, because the host cannot reach {others} ({error})",
        Remedy = "allow connections from hosts to {others}, or correct that address with --cluster.advertise-addr; "
            + "then run `weir cluster check`",
        Runbook = CutOff,
    };

    public static readonly FaultKind NotEnrolled = new("link.not_enrolled", FaultLevel.Error)
    {
        Meaning = "The host has not been able to exchange its join token for a certificate.",
        Cause = "no writer has enrolled this host[[: {error}]]",
        Remedy = "check that a writer is reachable and that the join token is valid; `weir cluster token` on a writer "
            + "creates a new one",
        Runbook = CutOff,
    };

    public static readonly FaultKind NoOwner = new("link.no_owner", FaultLevel.Error)
    {
        Meaning = "Writers are reachable, but none accepts the lane yet. This is normal for a short time after a "
            + "writer has started or failed, the host has restarted, or a backlog has moved to another lane.",
        Cause = "[[{is_leased:unless}no writer accepts the lane]][[{is_leased:if}delivery pauses to avoid duplicates, "
            + "because a writer may still be pushing an earlier offer of this data]]",
        Remedy = "[[{is_leased:if}no action is needed, and delivery usually resumes within 20 s; ]]if this lasts, see "
            + "@`weir nodes` on a writer",
        Runbook = CutOff,
    };

    public static readonly FaultKind Revoked = new("link.revoked", FaultLevel.Error)
    {
        Meaning = "An operator has revoked the host's certificate.",
        Cause = "the writer rejected the host because its certificate is revoked",
        Remedy = "to enrol it again, run `weir cluster leave --force` and `weir cluster join TOKEN` on the host",
        Runbook = RefusesHosts,
    };

    public static readonly FaultKind RotatedKey = new("link.rotated_key", FaultLevel.Error)
    {
        Meaning = "The host missed a rotation of the cluster key, so the writers reject all of its data.",
        Cause = "the writer rejected a certificate from before the key rotation",
        Remedy = "stop the rejected host, and run `weir cluster join TOKEN` on it with a new token",
        Runbook = RefusesHosts,
    };

    public static readonly FaultKind CopiedStorage = new("link.copied_storage", FaultLevel.Error)
    {
        Meaning = "Two running hosts have the same identity.",
        Cause = "two hosts use one certificate: a storage folder was copied",
        Remedy = "on the copy, stop Weir, and run `weir cluster leave --force` and then `weir cluster join TOKEN`",
        Runbook = RefusesHosts,
    };

    public static readonly FaultKind Rejected = new("link.rejected", FaultLevel.Error)
    {
        Meaning = "A writer rejects the host or its offer for another reason, such as an expired certificate or a "
            + "newer protocol. The writer supplies the cause and the remedy.",
        Cause = "{cause}",
        Remedy = "{remedy}",
        Runbook = RefusesHosts,
    };

    public static readonly FaultKind Clock = new("link.clock", FaultLevel.Warning)
    {
        Meaning = "The clocks of the host and its writer differ.",
        Cause = "the host's clock is [[{ahead:time} ahead of]][[{behind:time} behind]] the writer's",
        Remedy = "check the time synchronisation of both (`timedatectl`)",
    };
}

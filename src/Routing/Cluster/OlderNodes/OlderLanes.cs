using System.Globalization;
using System.Text.RegularExpressions;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Answers;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using LaneState = Weir.Routing.Delivery.Lanes.LaneState;
using Refusal = Weir.Protocol.Cluster.Refusal;

namespace Weir.Routing.Cluster.OlderNodes;

/// <summary>Derives faults from the texts that nodes of 0.3.0 and earlier send about lanes, spools and offers. The
/// strings here are those releases' wording, and never change.</summary>
internal static partial class OlderLanes
{
    private const string AskAWriter = "; `weir status` on a writer says more";

    private static readonly (string Start, FaultKind Kind)[] OwnErrors =
    [
        ("the writer has no entry for this tenant", LaneFaults.TenantHeld),
        ("every endpoint skips this tenant", LaneFaults.Unrouted),
        ("the writer rejected the tenant", LaneFaults.TenantForbidden),
        ("no writer has endpoints", LaneFaults.NoDestination),
    ];

    private static readonly (string Part, FaultKind Kind)[] Failures =
    [
        ("cannot be resolved", EndpointFaults.Unresolved),
        ("Connection refused", EndpointFaults.ConnectionRefused),
        ("certificate", EndpointFaults.Tls),
        ("TLS", EndpointFaults.Tls),
        ("No route to host", EndpointFaults.NoRoute),
        ("Network is unreachable", EndpointFaults.NoRoute),
        ("no answer within", EndpointFaults.Timeout),
        ("_file: ", EndpointFaults.NoCredentials),
        ("the tenant id cannot be sent", EndpointFaults.InvalidTenant),
    ];

    /// <summary>Whether a node runs 0.3 or earlier, and so reports lost data only in its ledger, not in its
    /// state.</summary>
    public static bool OmitsLosses(NodeState node) => node.Version is "" or ['0', '.', <= '3', '.', ..];

    /// <param name="state">Null if it is unknown.</param>
    /// <param name="text">A lane's last error, or the error that a writer reports to a host.</param>
    public static Fault ReadError(LaneKey lane, LaneState? state, string text)
    {
        var isWithheld = text.EndsWith(AskAWriter, StringComparison.Ordinal);
        if (isWithheld) text = text[..^AskAWriter.Length];
        var own = MissingEntry().IsMatch(text) ? LaneFaults.TenantHeld
            : Array.Find(OwnErrors, one => text.StartsWith(one.Start, StringComparison.Ordinal)).Kind;
        var fault = own is not null
                ? (TenantList.CreateHold(lane.Tenant) with { Kind = own }).With(LaneErrors.Answer, text)
            : state is not (LaneState.Misconfigured or LaneState.Retrying or LaneState.Throttled)
                ? ReadRejection(lane, text)
            : !isWithheld && (lane.Endpoint == LaneKey.Broker || OwnError().IsMatch(text)) ? ReadText(text)
            : ReadAnswer(lane, state, text);
        return fault.With(LaneErrors.Withheld, isWithheld);
    }

    public static Fault ReadRefusal(Refusal refusal) => refusal.Reason switch
    {
        "tenant" => LaneFaults.TenantForbidden.Create().With("tenant", refusal.Text.Split('"').ElementAtOrDefault(1)),
        "revoked" => LinkFaults.Revoked.Create(),
        "rotated_key" => LinkFaults.RotatedKey.Create(),
        "copied_storage" => LinkFaults.CopiedStorage.Create(),
        "clock" => ReadText(refusal.Text) with { Level = FaultLevel.Warning },
        _ => ReadText(refusal.Text) with { Kind = LinkFaults.Rejected },
    };

    /// <param name="text">A cause and, after a semicolon, its remedy.</param>
    public static Fault ReadText(string text)
    {
        var parts = text.Split("; ", 2);
        return ComponentFaults.Unclassified.Create().With("cause", parts[0])
            .With("remedy", parts.ElementAtOrDefault(1) ?? "read the node's log");
    }

    private static Fault ReadAnswer(LaneKey lane, LaneState? state, string text)
    {
        var (prefix, status, detail) = Split(state == LaneState.Misconfigured ? text.Split("; check ")[0] : text);
        var failure = status > 0 ? Has(text, ", when asked for the last push") ? EndpointFaults.LookupFailed : null
            : state == LaneState.Throttled ? EndpointFaults.RateLimited
            : Array.Find(Failures, one => Has(text, one.Part)).Kind;
        failure ??= OlderResponses.FindPushFailure(status, detail);
        var answer = new PushAnswer(PushOutcome.Answered, status, default, detail) { Failure = failure };
        return AnswerFaults.Create(lane, answer).With(LaneErrors.Answer, prefix + LaneErrors.Describe(status, detail));
    }

    private static Fault ReadRejection(LaneKey lane, string text)
    {
        var (prefix, status, detail) = Split(text);
        var reason = status == AnswerTable.IngestionBlocked ? DropReason.IngestionBlocked
            : !TenantChoice.IsSendable(lane.Tenant) || AnswerText.IsInvalidTenant(text) ? DropReason.TenantRefused : "";
        return Rejections.Classify(lane.Tenant, reason, text).Create()
            .With("is_partial", Has(prefix, "are partly stored"))
            .With(LaneErrors.Answer, prefix + LaneErrors.Describe(status, detail));
    }

    private static (string Prefix, int Status, string Detail) Split(string text) =>
        Status().Split(text, 2) is [var prefix, var status, var detail]
            ? (prefix, int.Parse(status, CultureInfo.InvariantCulture), detail) : ("", 0, text);

    private static bool Has(string text, string part) => text.Contains(part, StringComparison.Ordinal);

    [GeneratedRegex("status ([0-9]{3})(?:: )?")]
    private static partial Regex Status();

    [GeneratedRegex("^no tenant entry for (\"[^\"]*\"|data without a tenant);")]
    private static partial Regex MissingEntry();

    [GeneratedRegex("^(no tenant entry|no writer|the writer|two hosts|the spool)")]
    private static partial Regex OwnError();
}

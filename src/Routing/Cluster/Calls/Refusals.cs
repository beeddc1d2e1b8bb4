using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Calls;

/// <summary>The reasons why a writer rejects a node. Both nodes log the text, so it must make sense on either
/// side.</summary>
internal static class Refusals
{
    public static Refusal Twin { get; } = Of("copied_storage", LinkFaults.CopiedStorage.Create());

    public static Refusal Revoked { get; } = Of("revoked", LinkFaults.Revoked.Create());

    public static Refusal RotatedKey { get; } = Of("rotated_key", LinkFaults.RotatedKey.Create());

    public static Refusal RotatedToken { get; } = Of("rotated_token",
        "the token is from before the key rotation; create a new one with `weir cluster token` on a writer");

    public static Refusal NoEndpoint { get; } = Of("unknown_endpoint",
        "the writer has no such endpoint", "give all writers the same endpoints");

    public static Refusal RouteUnchecked { get; } = Of("route_unchecked",
        "the endpoint has a route, and the host has not checked its backlog against it",
        "upgrade the host and all writers; the data stays in the host's spool");

    /// <returns>Null if the version is supported.</returns>
    public static Refusal? OfProtocol(uint version) => version <= OfferLimits.Protocol ? null : Of("newer_protocol",
        $"the writer supports protocol {OfferLimits.Protocol}, but the caller uses {version}",
        "upgrade the writers first");

    /// <returns>Null if the handshake is valid.</returns>
    public static Refusal? OfHello(Hello? hello) => hello is null
        || hello.OwnEndpoints.Count > OfferLimits.OwnEndpointsMax
        || hello.OwnEndpoints.Any(name => name.Length > 4 * OfferLimits.NameLengthMax)
        ? OfMalformed("malformed", "a link with an invalid handshake")
        : OfProtocol(hello.Protocol);

    public static Refusal OfTenant(string tenant) =>
        Of("tenant", LaneFaults.TenantForbidden.Create().With("tenant", tenant));

    /// <param name="ahead">How far the host's clock is ahead of the writer's.</param>
    public static Refusal OfClock(TimeSpan ahead) =>
        Of("clock", LinkFaults.Clock.Create().With(ahead > TimeSpan.Zero ? "ahead" : "behind", ahead.Duration()));

    /// <param name="what">Describes the malformed input, such as "a node without a key".</param>
    public static Refusal OfMalformed(string reason, string what) => Of(reason,
        $"the writer rejected {what}", "if the host runs Weir, report this as a bug");

    /// <summary>Creates a refusal without a fault, for one that is only logged or printed by a command.</summary>
    public static Refusal Of(string reason, string text) => new() { Reason = reason, Text = text };

    public static Refusal Of(string reason, string cause, string remedy) => new(Of(reason, $"{cause}; {remedy}"))
    {
        Fault = FaultMessages.Write(LinkFaults.Rejected.Create().With("cause", cause).With("remedy", remedy)),
    };

    public static Fault ReadFault(Refusal refusal) => refusal.Fault is { } fault
        ? FaultMessages.Read(fault)
        : LinkFaults.Rejected.Create().With("cause", refusal.Text).With("remedy", "read the writer's log");

    private static Refusal Of(string reason, Fault fault) =>
        new() { Reason = reason, Text = fault.Message, Fault = FaultMessages.Write(fault) };
}

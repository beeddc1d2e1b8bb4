using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Calls;

/// <summary>Why a writer refuses a node. Both of them log the text, so it is true on either side.</summary>
internal static class Refusals
{
    /// <summary>Of a notice that refuses nothing.</summary>
    public const string ClockReason = "clock";

    public static Refusal Twin { get; } = Of("copied_storage",
        "two hosts use one certificate: a storage folder was copied; on the copy, stop Weir, and run "
        + "`weir cluster leave --force` and then `weir cluster join`");

    public static Refusal Revoked { get; } = Of("revoked",
        "the writer rejected the host because its certificate is revoked; to enrol it again, run `weir cluster leave "
        + "--force` and `weir cluster join` on the host");

    public static Refusal RotatedKey { get; } = Of("rotated_key",
        "the writer rejected a certificate from before the key rotation; stop the rejected host, and run `weir cluster "
        + "join` on it with a new token");

    public static Refusal RotatedToken { get; } = Of("rotated_token",
        "the token is from before the key rotation; create a new one with `weir cluster token` on a writer");

    public static Refusal NoEndpoint { get; } = Of("unknown_endpoint",
        "the writer has no such endpoint; give all writers the same endpoints");

    /// <returns>Null when the version is served.</returns>
    public static Refusal? OfProtocol(uint version) => version <= OfferLimits.Protocol ? null : Of("newer_protocol",
        $"the writer supports protocol {OfferLimits.Protocol}, but the caller uses {version}; upgrade the writers "
        + "first");

    /// <returns>Null when a link may begin with it.</returns>
    public static Refusal? OfHello(Hello? hello) => hello is null
        || hello.OwnEndpoints.Count > OfferLimits.OwnEndpointsMax
        || hello.OwnEndpoints.Any(name => name.Length > 4 * OfferLimits.NameLengthMax)
        ? OfMalformed("malformed", "a link with an invalid handshake")
        : OfProtocol(hello.Protocol);

    public static Refusal OfTenant(string tenant) => Of("tenant",
        $"the writer rejected the tenant \"{tenant}\", for which the host is not enrolled; join it again with a token "
        + "from `weir cluster token --tenant`, or change the tenant in its pipeline");

    /// <param name="ahead">How far the host's clock is ahead of the writer's.</param>
    public static Refusal OfClock(TimeSpan ahead) => Of(ClockReason,
        $"the host's clock is {Amount.Time(ahead.Duration())} {(ahead > TimeSpan.Zero ? "ahead of" : "behind")} the "
        + "writer's; check the time synchronisation of both (`timedatectl`)");

    /// <param name="what">What the caller has sent.</param>
    public static Refusal OfMalformed(string reason, string what) => Of(reason,
        $"the writer rejected {what}; if the host runs Weir, report this as a bug");

    public static Refusal Of(string reason, string text) => new() { Reason = reason, Text = text };
}

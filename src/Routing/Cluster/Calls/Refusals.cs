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
        "the writer refuses the host, whose certificate is revoked; to let it in again: `weir cluster leave --force` "
        + "and `weir cluster join` on the host");

    public static Refusal RotatedKey { get; } = Of("rotated_key",
        "the writer refuses a certificate from before the key rotation; stop the refused host, and run "
        + "`weir cluster join` on it with a new token");

    public static Refusal RotatedToken { get; } = Of("rotated_token",
        "the token is from before the key rotation; create a new one with `weir cluster token` on a writer");

    public static Refusal NoEndpoint { get; } = Of("unknown_endpoint",
        "the writer has no such endpoint; give all writers the same endpoints");

    /// <returns>Null when the version is served.</returns>
    public static Refusal? OfProtocol(uint version) => version <= OfferLimits.Protocol ? null : Of("newer_protocol",
        $"the writer knows protocol {OfferLimits.Protocol}, and the caller speaks {version}; upgrade the writers "
        + "first");

    /// <returns>Null when a link may begin with it.</returns>
    public static Refusal? OfHello(Hello? hello) => hello is null
        || hello.OwnEndpoints.Count > OfferLimits.OwnEndpointsMax
        || hello.OwnEndpoints.Any(name => name.Length > 4 * OfferLimits.NameLengthMax)
        ? OfMalformed("malformed", "a link that does not begin as it should")
        : OfProtocol(hello.Protocol);

    public static Refusal OfTenant(string tenant) => Of("tenant",
        $"the writer refuses the tenant \"{tenant}\", for which the host is not enrolled; join it again with a token "
        + "of `weir cluster token --tenant`, or change the tenant in its pipeline");

    /// <param name="ahead">How far the host's clock is ahead of the writer's.</param>
    public static Refusal OfClock(TimeSpan ahead) => Of(ClockReason,
        $"the host's clock is {Amount.Time(ahead.Duration())} {(ahead > TimeSpan.Zero ? "ahead of" : "behind")} the "
        + "writer's; check the time synchronisation of both (`timedatectl`)");

    /// <param name="what">What the caller has sent.</param>
    public static Refusal OfMalformed(string reason, string what) => Of(reason,
        $"the writer refuses {what}; see whether the host runs Weir, and report it as a defect if so");

    public static Refusal Of(string reason, string text) => new() { Reason = reason, Text = text };
}

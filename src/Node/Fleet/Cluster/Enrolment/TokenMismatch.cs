using Weir.Protocol.Cluster;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>Compares a token with the membership of an enrolled node.</summary>
internal static class TokenMismatch
{
    /// <returns>How the token differs from the membership, with the remedy. Null if the token matches. Tenants and
    /// addresses are not compared for a writer, or for a token from before the host's last key rotation.</returns>
    public static string? Find(Membership member, TokenContent token)
    {
        const string Leave = "to use it, run `weir cluster leave` first";
        const string Join = "to apply them, run `weir cluster join` with it";
        if (token.Authority != member.Stored.Authority) return $"it belongs to another cluster; {Leave}";
        if (token.IsForWriters != member.IsWriter)
            return $"it is for {(token.IsForWriters ? "writers" : "hosts")}; {Leave}";
        if (member.IsWriter || CompareKeys(member, token) < 0) return null;
        if (!HasSameTenants(member, token)) return $"its tenants differ from those in this host's certificate; {Join}";
        return token.Addresses.Intersect(member.Addresses).Any() ? null : $"it has different writer addresses; {Join}";
    }

    /// <returns>How many key rotations the token is ahead of the node; 0 for a token of another cluster.</returns>
    public static int CompareKeys(Membership member, TokenContent token) => token.Authority != member.Stored.Authority
        ? 0 : Trust.Of(token).Generation - Trust.Of(member.Stored).Generation;

    /// <summary>Whether a host already has the key, addresses and tenants of a token of its own cluster.</summary>
    public static bool IsApplied(Membership member, TokenContent token) => CompareKeys(member, token) <= 0
        && HasSameTenants(member, token) && member.Stored.TokenAddresses.ToHashSet().SetEquals(token.Addresses);

    private static bool HasSameTenants(Membership member, TokenContent token) =>
        member.ReadGrant() is { } grant && grant.Tenants.ToHashSet().SetEquals(token.Tenants);
}

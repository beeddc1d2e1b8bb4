using System.Collections.Concurrent;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Writers;

/// <summary>The tokens of a cluster, without their secrets. They are decisions, so every writer stores them. A token
/// that is not listed here is not accepted. Thread-safe.</summary>
internal sealed class TokenRegistry
{
    public const int ActiveMax = 1000;
    public const int TenantsMax = 100;

    private const int NameLengthMax = 64;
    private const string UnnamedPrefix = "unnamed-";

    /// <summary>One record per role, which stands for all unnamed tokens of that role.</summary>
    private static readonly TokenRecord[] Unnamed =
    [
        .. new[] { TokenRole.Host, TokenRole.Writer, TokenRole.Operator }
            .Select(role => new TokenRecord { Id = GetUnnamedId(role), Name = GetUnnamedId(role), Role = role }),
    ];

    private readonly Decisions _decisions;
    private readonly TimeProvider _time;
    private readonly Lock _adding = new();
    // The ids of the tokens that have a decision. This index avoids scanning all decisions.
    private readonly ConcurrentDictionary<string, bool> _ids = new();

    /// <param name="decisions">Must not contain tokens yet.</param>
    public TokenRegistry(Decisions decisions, TimeProvider time)
    {
        _decisions = decisions;
        _time = time;
        decisions.Changed += decision =>
        {
            if (decision.Token is not null) _ids[decision.Token.Id] = true;
        };
    }

    /// <summary>Returns whether a named token is no longer accepted because the cluster key that signed it has been
    /// rotated.</summary>
    public Func<TokenRecord, bool> IsRotatedOut { get; init; } = _ => false;

    public List<TokenRecord> All =>
    [
        .. _ids.Keys.Select(Find).OfType<TokenRecord>().UnionBy(Unnamed, token => token.Id)
            .OrderBy(token => token.Name, StringComparer.Ordinal).ThenBy(token => token.CreatedAt),
    ];

    public static string GetRoleName(TokenRole role) => role.ToString().ToLowerInvariant();

    public static string GetUnnamedId(TokenRole role) => UnnamedPrefix + GetRoleName(role);

    public static bool IsUnnamed(TokenRecord token) => token.Id == GetUnnamedId(token.Role);

    public TokenRecord? Find(string id) =>
        _decisions.Find($"token/{id}")?.Token ?? Array.Find(Unnamed, token => token.Id == id);

    public bool IsActive(TokenRecord token) => !token.IsRevoked
        && (IsUnnamed(token) || (token.ExpiresAt > _time.GetUtcNow().ToUnixTimeSeconds() && !IsRotatedOut(token)));

    /// <param name="id">The id of a token whose signature is valid.</param>
    /// <returns>Null when the token is accepted.</returns>
    public Refusal? Check(string id)
    {
        return Find(id) switch
        {
            null => Refusals.Of("unknown_token",
                $"the writer has no record of this token, as happens after a restore; create a new one for the same "
                + "role with `weir cluster token --name NAME` on a writer"),
            { IsRevoked: true } token => Refusals.Of("revoked_token",
                $"the token {token.Name} is revoked; {DescribeReplacement(token)}"),
            var token when !IsActive(token) => Refusals.Of("expired_token",
                $"the token {token.Name} expired at {DateTimeOffset.FromUnixTimeSeconds(token.ExpiresAt):u}; "
                + DescribeReplacement(token)),
            _ => null,
        };
    }

    /// <returns>What follows <c>weir cluster token --name</c> for a new token with the same rights.</returns>
    public static string DescribeArguments(TokenRecord token) => "NAME"
        + (token.Role == TokenRole.Host ? "" : $" --{GetRoleName(token.Role)}")
        + (token.Tenants.Count > 0 ? " --tenant ID" : "");

    private static string DescribeReplacement(TokenRecord token) =>
        $"create a new one with `weir cluster token --name {DescribeArguments(token)}` on a writer";

    /// <exception cref="InvalidDataException">The token is rejected. The message has cause and remedy.</exception>
    public ClusterDecision Add(TokenRecord token)
    {
        lock (_adding)
        {
            if (FindMistake(token) is { } problem) throw new InvalidDataException(problem);
            return _decisions.Decide(new ClusterDecision { Token = token });
        }
    }

    /// <summary>Revokes every token with this name. Writers that were partitioned may each have created one.</summary>
    /// <returns>Empty when no token has the name.</returns>
    public List<ClusterDecision> Revoke(string name) => All.FindAll(token => token.Name == name).ConvertAll(token =>
        _decisions.Decide(new ClusterDecision { Token = new TokenRecord(token) { IsRevoked = true } }));

    private string? FindMistake(TokenRecord token)
    {
        if (token.Name.Length is 0 or > NameLengthMax || !char.IsAsciiLetterOrDigit(token.Name[0])
            || !token.Name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.' or '@'))
            return $"--name must have 1 to {NameLengthMax} letters, digits or -_.@, and begin with a letter or digit";
        if (token.Name.StartsWith(UnnamedPrefix, StringComparison.Ordinal))
            return $"names that begin with {UnnamedPrefix} are reserved; choose another --name";
        if (token.Tenants.Count > TenantsMax || token.Tenants.Any(one => one.Length > OfferLimits.NameLengthMax))
            return $"a token can have up to {TenantsMax} tenants of up to {OfferLimits.NameLengthMax} characters";
        // In a search, the empty tenant means all tenants.
        if (token.Role == TokenRole.Reader && token.Tenants.Contains("")) return "--tenant must not be empty";
        // Compare only within one key generation, so that a replacement during a key rotation can keep its name.
        var active = All.FindAll(one => IsActive(one) && !IsUnnamed(one) && one.KeyGeneration == token.KeyGeneration);
        if (active.Exists(one => one.Name == token.Name))
            return $"the token {token.Name} exists; choose another name, or `weir cluster tokens revoke {token.Name}`";
        return active.Count < ActiveMax ? null
            : $"the cluster has {ActiveMax} active tokens; revoke some of those that `weir cluster tokens` lists";
    }
}

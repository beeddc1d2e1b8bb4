using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Warns before named tokens expire. The alert <c>WeirTokenExpires</c> has the same conditions.</summary>
internal static class TokenExpiry
{
    /// <summary>The maximum number of expiry notes. It leaves room for other faults in a writer's state.</summary>
    private const int NotesMax = 10;

    /// <summary>A token with a shorter life is meant for one occasion, and gets no warning.</summary>
    private static readonly TimeSpan LifeMin = TimeSpan.FromDays(30);

    private static readonly TimeSpan NoticeBefore = TimeSpan.FromDays(14);
    private static readonly TimeSpan NoticeAfter = TimeSpan.FromDays(7);

    /// <summary>Lists the named tokens that are in use or have just expired. A token whose name a newer token has taken
    /// counts as replaced.</summary>
    public static IEnumerable<TokenRecord> ListWatched(TokenRegistry tokens, DateTimeOffset now) => tokens.All
        .Where(token => !TokenRegistry.IsUnnamed(token) && !token.IsRevoked && !tokens.IsRotatedOut(token))
        .GroupBy(token => token.Name, (_, namesakes) => namesakes.MaxBy(token => token.ExpiresAt)!)
        .Where(token => token.ExpiresAt > (now - NoticeAfter).ToUnixTimeSeconds());

    /// <returns>A note for each token that expires soon or has just expired, earliest first.</returns>
    public static IEnumerable<Fault> FindNotes(TokenRegistry tokens, DateTimeOffset now) => ListWatched(tokens, now)
        .Where(token => token.ExpiresAt - token.CreatedAt >= LifeMin.TotalSeconds)
        .Where(token => token.ExpiresAt <= (now + NoticeBefore).ToUnixTimeSeconds())
        .OrderBy(token => token.ExpiresAt).Take(NotesMax).Select(token => CreateNote(token, now));

    private static Fault CreateNote(TokenRecord token, DateTimeOffset now)
    {
        var end = DateTimeOffset.FromUnixTimeSeconds(token.ExpiresAt);
        var days = (token.ExpiresAt - token.CreatedAt) / TimeSpan.SecondsPerDay;
        var note = FleetFaults.TokenExpires.Create(token.Name).With("role", TokenRegistry.GetRoleName(token.Role))
            .With(end > now ? "ends_at" : "ended_at", $"{end:u}").With("is_for_hosts", token.Role == TokenRole.Host)
            .With("arguments", $"{TokenRegistry.DescribeArguments(token)} --expires {days}d");
        return note with { Since = end - NoticeBefore };
    }
}

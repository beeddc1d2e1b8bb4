using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Lists and revokes tokens.</summary>
/// <remarks>No route creates one: a stolen operator token must not yield further tokens, or the cluster key.</remarks>
internal sealed class TokenRoutes(TokenRegistry tokens, DecisionSync sync) : IAdminRoutes
{
    public const string Path = "/api/v1/tokens";
    public const string SelfPath = $"{Path}/self";

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(Path, ListAsync).Describe(static () => new(
            "listTokens", "List the cluster's tokens", typeof(List<ListedToken>)));
        routes.MapGet(SelfPath, ShowOwnAsync).Describe(static () => new(
            "getOwnToken", "Get the token of this request", typeof(ListedToken)));
        routes.MapPost($"{Path}/{{name}}/revoke", RevokeAsync).Describe(static () => new(
            "revokeToken", "Revoke a token", typeof(TokenRevoked)));
    }

    private Task ShowOwnAsync(HttpContext context) => context.Features.Get<TokenRecord>() is { } token
        ? AdminServer.JsonAsync(context, Describe(token))
        : AdminServer.TextAsync(context, StatusCodes.Status404NotFound, "the request has no cluster token");

    private async Task ListAsync(HttpContext context)
    {
        await sync.Ready.WaitAsync(context.RequestAborted);
        await AdminServer.JsonAsync(context, tokens.All.ConvertAll(Describe));
    }

    private async Task RevokeAsync(HttpContext context)
    {
        await sync.Ready.WaitAsync(context.RequestAborted);
        var name = (string)context.Request.RouteValues["name"]!;
        try
        {
            if (tokens.Revoke(name) is not [_, ..] revoked)
            {
                await ErrorResponse.WriteAsync(context, StatusCodes.Status404NotFound,
                    $"no token is named {name}; see {CommandCatalogue.ClusterTokens}", CommandCatalogue.ClusterTokens);
                return;
            }

            var (isStored, unreached) = await sync.PublishAsync(revoked);
            await AdminServer.JsonAsync(context, new TokenRevoked(name, isStored, unreached));
        }
        catch (InvalidDataException rejected)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status409Conflict, rejected.Message);
        }
    }

    private ListedToken Describe(TokenRecord token) => new(
        token.Name, TokenRegistry.GetRoleName(token.Role), [.. token.Tenants],
        token.IsRevoked ? "revoked" : tokens.IsActive(token) ? "active"
        : tokens.IsRotatedOut(token) ? "rotated" : "expired",
        ToTime(token.CreatedAt), ToTime(token.ExpiresAt));

    private static DateTimeOffset? ToTime(long seconds) =>
        seconds == 0 ? null : DateTimeOffset.FromUnixTimeSeconds(seconds);
}

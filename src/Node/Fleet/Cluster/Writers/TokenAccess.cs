using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Checks the bearer tokens of operators and readers on a writer.</summary>
/// <param name="ready">Completes when the writer knows which tokens are revoked.</param>
internal sealed class TokenAccess(
    WriterKeys keys, TokenRegistry tokens, WriterDoor door, HistoryRoutes history, Task ready,
    RefusalEvents refusals, TimeProvider time)
{
    /// <summary>The longest that one request with a named token may last. It is below the 49 days that a timer can
    /// wait.</summary>
    private static readonly TimeSpan RequestLifeMax = TimeSpan.FromDays(45);

    private static readonly Refusal WrongToken = Refusals.Of("operator_token",
        "the writer rejected an invalid operator or reader token; copy the whole token, or create one with `weir "
        + "cluster token --name NAME` and --operator or --reader on a writer");

    private readonly OpenLinks _reading = new();

    /// <summary>Ends the open tails and searches of a token.</summary>
    /// <param name="token">Null to end the requests of all tokens.</param>
    public void EndRequests(TokenRecord? token) => _reading.End(token?.Id);

    /// <summary>Guards the routes of the fleet, to which members forward requests.</summary>
    public async Task CheckForwardedAsync(HttpContext context, RequestDelegate next)
    {
        await ready.WaitAsync(context.RequestAborted);
        var (caller, refusal) = door.Admit(context);
        var id = Identify(context.Request);
        if (caller is not null && id is null)
        {
            refusal = IsRotatedOut(context.Request) ? Refusals.RotatedToken : WrongToken;
            refusals.Refused(refusal, caller.Name);
        }

        // An expired token is rejected without counting a refusal, because forgotten browser tabs often send one.
        if ((refusal ?? tokens.Check(id!)) is { } refused)
        {
            await ForbidAsync(context, refused.Text);
            return;
        }

        var token = tokens.Find(id!)!;
        var path = new PathString(context.Request.Path.Value![OperatorProxy.Prefix.Length..]);
        context.Features.Set(token);
        if (token.Role != TokenRole.Operator && ReaderRights.Confine(context.Request, path, token) is { } reason)
            await ForbidAsync(context, reason);
        else if (HttpMethods.IsGet(context.Request.Method)) await ReadWhileValidAsync(context, next, token);
        else await history.ServeAsync(context, next, path, token.Name);
    }

    /// <summary>Guards the writer's own admin endpoint, whose token may be an operator token, as in the compose and
    /// Kubernetes files. After its revocation, that token must not work there either.</summary>
    public async Task CheckLocalAsync(HttpContext context, RequestDelegate next)
    {
        if (Identify(context.Request) is not { } id)
        {
            await (IsRotatedOut(context.Request) ? ForbidAsync(context, Refusals.RotatedToken.Text)
                : history.ServeAsync(context, next, context.Request.Path, ""));
            return;
        }

        await ready.WaitAsync(context.RequestAborted);
        if (tokens.Check(id) is { } refusal)
        {
            await ForbidAsync(context, refusal.Text);
            return;
        }

        var token = tokens.Find(id)!;
        if (token.Role == TokenRole.Operator) context.Features.Set(new VerifiedOperator());
        if (context.Request.Path == ProbePaths.Metrics)
        {
            if (token.Tenants.Count > 0)
            {
                await ForbidAsync(context, "the metrics name all tenants; use a reader token without tenants");
                return;
            }

            context.Features.Set(new VerifiedScraper());
        }

        await next(context);
    }

    private async Task ReadWhileValidAsync(HttpContext context, RequestDelegate next, TokenRecord token)
    {
        var left = DateTimeOffset.FromUnixTimeSeconds(token.ExpiresAt) - time.GetUtcNow();
        using var expired = new CancellationTokenSource(
            TokenRegistry.IsUnnamed(token)
                ? Timeout.InfiniteTimeSpan : TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, RequestLifeMax.Ticks)),
            time);
        await _reading.RunAsync(token.Id, async ended =>
        {
            await using var abort = ended.Register(context.Abort);
            // Check the token again: it may have been revoked or rotated out before this request was registered.
            var refusal = IsRotatedOut(context.Request) ? Refusals.RotatedToken : tokens.Check(token.Id);
            await (refusal is null ? next(context) : ForbidAsync(context, refusal.Text));
        }, expired.Token);
    }

    private string? Identify(HttpRequest request) =>
        keys.Authority.IdentifyBearer(RequestCredentials.GetBearer(request));

    private bool IsRotatedOut(HttpRequest request) =>
        keys.Authority.IsRotatedOut(RequestCredentials.GetBearer(request));

    private static Task ForbidAsync(HttpContext context, string reason) =>
        AdminServer.TextAsync(context, StatusCodes.Status403Forbidden, reason);
}

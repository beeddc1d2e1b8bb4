using Microsoft.Extensions.Primitives;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.Operate.Monitoring;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Enforces the rights of a reader token, which is read-only. A reader that is limited to tenants can use only
/// the routes listed here, so a new route is denied by default.</summary>
internal static class ReaderRights
{
    private const string TenantParameter = "tenant";
    private const string LettersPath = "/api/v1/deadletters";

    /// <summary>Routes that filter by the request's <see cref="TenantScope"/>.</summary>
    private static readonly string[] ScopedPaths =
    [
        "/api/v1/tail", "/api/v1/alerts", "/api/v1/series", "/api/v1/services/status", "/api/v1/ledger",
        "/api/v1/tenants/endpoints", LettersPath,
    ];

    /// <summary>Routes that read only the tenant that their <c>tenant</c> parameter names.</summary>
    private static readonly string[] SearchPaths =
    [
        "/api/v1/logs", "/api/v1/logs/counts", "/api/v1/logs/context", "/api/v1/logs/patterns",
        "/api/v1/logs/patterns/stage", "/api/v1/logs/errors", "/api/v1/logs/advice",
    ];

    /// <summary>Restricts the request to the reader's tenants.</summary>
    /// <param name="path">The path as on the admin endpoint, without the proxy's prefix.</param>
    /// <returns>Why the request is forbidden; null when it may proceed.</returns>
    public static string? Confine(HttpRequest request, PathString path, TokenRecord reader)
    {
        if (!HttpMethods.IsGet(request.Method)) return $"the token {reader.Name} is read-only; use an operator token";
        if (path.Value is TokenRoutes.SelfPath or OpenApiRoutes.Path) return null;
        if (path.StartsWithSegments(TokenRoutes.Path, StringComparison.OrdinalIgnoreCase))
            return "a reader cannot list tokens; use an operator token";
        if (path.StartsWithSegments(HistoryRoutes.Path, StringComparison.OrdinalIgnoreCase))
            return "a reader cannot see the history; use an operator token";
        if (path.StartsWithSegments(ConfigStatus.Path, StringComparison.OrdinalIgnoreCase))
            return "a reader cannot see the configuration of hosts; use an operator token";
        if (reader.Tenants.Count == 0) return null;

        var limit = $"the token {reader.Name} is limited to the logs of {string.Join(", ", reader.Tenants)}";
        var asked = request.Query[TenantParameter].ToString();
        HashSet<string> tenants = [.. reader.Tenants.Where(tenant => asked.Length == 0 || tenant == asked)];
        if (tenants.Count == 0) return limit;
        request.HttpContext.Features.Set(new TenantScope(tenants));
        if (ScopedPaths.Contains(path.Value ?? "") || path.StartsWithSegments(LettersPath, StringComparison.Ordinal))
            return null;
        if (!SearchPaths.Contains(path.Value ?? ""))
        {
            return $"{limit}; it works with `weir logs`, `weir tail`, `weir errors`, `weir patterns`, `weir series`, "
                + "`weir services`, `weir alerts`, `weir ledger`, `weir tenants` and `weir deadletters`";
        }

        if (tenants.Count > 1) return $"{limit}; choose one with --tenant, or the parameter tenant";
        request.Query = new QueryCollection(
            new Dictionary<string, StringValues>(request.Query, StringComparer.OrdinalIgnoreCase)
            {
                [TenantParameter] = tenants.Single(),
            });
        return null;
    }
}

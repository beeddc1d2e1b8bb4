using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>What tells the lanes of endpoints apart, in the spool and on screen: the same wherever an endpoint stands
/// in the file, and whatever its credentials are.</summary>
/// <remarks>A mistyped URL has its query in the path, so output goes through <see cref="DisplayUrl.ShowEndpoint"/>.
/// </remarks>
/// <seealso href="docs/decisions/0005-delivery.md"/>
internal static class EndpointName
{
    /// <summary>Begins names that the delivery path gives itself.</summary>
    public const char Reserved = '@';

    /// <param name="endpoint">With a URL that is one.</param>
    public static string Of(IEndpointOptions endpoint) =>
        endpoint.Name.Length > 0 ? endpoint.Name : AddressOf(endpoint);

    /// <returns>Null where the URL is none.</returns>
    public static string? Find(IEndpointOptions endpoint) =>
        HttpAddress.TryParse(endpoint.Url, out _, out _) ? Of(endpoint) : null;

    /// <summary>Host, path and tenant: what no two endpoints without a name may share. Neither user and password nor
    /// the query, which may hold a token.</summary>
    /// <param name="endpoint">With a URL that is one.</param>
    public static string AddressOf(IEndpointOptions endpoint) =>
        GetAddressWithoutTenant(endpoint) + (endpoint.TenantId.Length > 0 ? $"#{endpoint.TenantId}" : "");

    /// <param name="endpoint">With a valid URL.</param>
    public static string GetAddressWithoutTenant(IEndpointOptions endpoint)
    {
        var url = HttpAddress.Parse(endpoint.Url);
        return url.Authority + url.AbsolutePath;
    }

    /// <summary>Reports a name or an address that cannot be.</summary>
    /// <param name="example">An address as it should be.</param>
    public static void Check(IEndpointOptions endpoint, OptionProblems problems, string example)
    {
        if (endpoint.Name.StartsWith(Reserved))
            problems.Add("name", $"must not begin with {Reserved}", "such names are reserved");
        if (endpoint.Url.Length == 0)
            problems.Add("url", "must not be empty", "if it comes from an environment variable, check that it is set");
        else if (!HttpAddress.TryParse(endpoint.Url, out _, out var problem))
            problems.Add("url", problem, $"use a URL such as {example}");
    }
}

using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Computes the name that identifies an endpoint's lanes, in the spool and in output. It depends neither on
/// the endpoint's position in the file nor on its credentials.</summary>
/// <remarks>A mistyped URL can have its query in the path, so display a name through
/// <see cref="DisplayUrl.ShowEndpoint"/>.</remarks>
/// <seealso href="docs/decisions/0005-delivery.md"/>
internal static class EndpointName
{
    /// <summary>The prefix of the endpoint names that Weir reserves for internal use.</summary>
    public const char Reserved = '@';

    /// <param name="endpoint">An endpoint with a valid URL.</param>
    public static string Of(IEndpointOptions endpoint) =>
        endpoint.Name.Length > 0 ? endpoint.Name : AddressOf(endpoint);

    /// <returns>The endpoint's name; null if its URL is invalid.</returns>
    public static string? Find(IEndpointOptions endpoint) =>
        HttpAddress.TryParse(endpoint.Url, out _, out _) ? Of(endpoint) : null;

    /// <summary>The host, path and tenant of an endpoint, which identify it if it has no name. The user, password and
    /// query are left out, because they may be secret.</summary>
    /// <param name="endpoint">An endpoint with a valid URL.</param>
    public static string AddressOf(IEndpointOptions endpoint) =>
        GetAddressWithoutTenant(endpoint) + (endpoint.TenantId.Length > 0 ? $"#{endpoint.TenantId}" : "");

    /// <param name="endpoint">An endpoint with a valid URL.</param>
    public static string GetAddressWithoutTenant(IEndpointOptions endpoint)
    {
        var url = HttpAddress.Parse(endpoint.Url);
        return url.Authority + url.AbsolutePath;
    }

    /// <summary>Reports a reserved name, or an empty or invalid URL.</summary>
    /// <param name="example">A valid URL to show in the hint.</param>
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

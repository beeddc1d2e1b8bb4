using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Node.Operate.Requests;

/// <summary>Creates and applies the <see cref="TenantSelection"/> of a request.</summary>
internal static class TenantSelections
{
    /// <summary>Returns the tenants of the reader's token, or else the one in the <c>tenant</c> parameter.</summary>
    /// <returns>Null if the request is about all tenants.</returns>
    public static IReadOnlySet<string>? ReadTenants(HttpContext context)
    {
        if (context.Features.Get<TenantScope>() is { } scope) return scope.Tenants;
        var asked = context.Request.Query["tenant"].ToString();
        return asked.Length > 0 ? new HashSet<string> { asked } : null;
    }

    /// <returns>Null if the request is about all tenants.</returns>
    public static TenantSelection? Read(HttpContext context, NodeDelivery delivery)
    {
        if (ReadTenants(context) is not { } tenants) return null;
        var selection = new TenantSelection { Tenants = { tenants } };
        foreach (var (id, settings) in delivery.Destinations)
        {
            var tenant = settings.TenantOf("");
            selection.Defaults[id] = tenants.Contains(tenant) ? tenant : "";
        }

        return selection;
    }

    /// <param name="own">The data's own tenant; "" if it has none.</param>
    /// <returns>The selected tenant to which the data belongs; null if it belongs to another one.</returns>
    public static string? Find(this TenantSelection selection, string destination, string own)
    {
        if (own.Length == 0 && DestinationMatch.Find(destination, selection.Defaults.Keys) is { } matched)
            own = selection.Defaults[matched];
        return selection.Tenants.Contains(own) ? own : null;
    }
}

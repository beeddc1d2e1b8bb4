using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Kestrel with routing, which ignores ASP.NET's environment variables.</summary>
/// <remarks><c>WebApplication</c> would add middleware that Weir does not use, such as the developer's error page.
/// Unused code costs memory in the native build.</remarks>
internal static class KestrelHost
{
    /// <param name="serve">Sets up the middleware and the routes when the host starts.</param>
    public static IHost Create(
        Action<KestrelServerOptions> listen, Action<IServiceCollection> addServices, Action<IApplicationBuilder> serve)
    {
        var host = new HostBuilder().ConfigureWebHost(
            web => web.UseKestrelCore().UseKestrelHttpsConfiguration()
                .UseSetting(WebHostDefaults.PreventHostingStartupKey, "true")
                .ConfigureKestrel(kestrel => kestrel.AddServerHeader = false).ConfigureKestrel(listen)
                .ConfigureServices(services => addServices(services.AddRoutingCore()))
                .Configure(serve),
            options => options.SuppressEnvironmentConfiguration = true).Build();
        _ = host.Services.GetRequiredService<IServer>(); // calls listen now, so that a bad certificate fails early
        return host;
    }

    /// <summary>Returns the URLs on which a started host listens.</summary>
    public static ICollection<string> GetUrls(this IHost host) =>
        host.Services.GetRequiredService<IServer>().Features.GetRequiredFeature<IServerAddressesFeature>().Addresses;
}

using System.CommandLine;
using System.Net.Http.Headers;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.LocalService;

namespace Weir.Node.Operate.Requests;

/// <summary>Chooses the address and the credentials with which a command reaches its node.</summary>
internal static class AdminConnection
{
    /// <param name="startWait">How long to wait for a local service that is still starting.</param>
    /// <exception cref="UriFormatException">The option's value is not a valid address.</exception>
    /// <exception cref="ServiceDownException">The node is the local service, and that service is not
    /// running.</exception>
    public static async Task<HttpClient> CreateAsync(
        ParseResult parsed, Option<string> address, string? givenToken, TimeSpan startWait, CancellationToken cancel)
    {
        var node = AdminAddress.Url(parsed.GetValue(address)!, "/");
        var password = AdminAddress.FindPassword(parsed.GetValue(address)!);
        var isNamed = parsed.GetResult(address) is { Implicit: false } || node != ServiceFinder.DefaultAddress;
        var service = await ServiceHandler.FindAsync(
            isNamed ? node : null, usesToken: givenToken is null && password is null, startWait, cancel);
        node = service?.Address ?? (isNamed ? null : ContainerAddress.Read()) ?? node;
        var localToken = givenToken is null ? LocalTokenFile.Read(node) : null;
        var http = service is not null ? new HttpClient(service)
            : new HttpClient(CreateHandler(localToken is not null, password is not null));
        http.BaseAddress = node;
        var headers = http.DefaultRequestHeaders;
        headers.Authorization = password;
        var token = givenToken ?? localToken;
        if (token is null) return http;
        if (password is null) headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        else headers.Add(RequestCredentials.TokenHeader, token);
        return http;
    }

    private static SocketsHttpHandler CreateHandler(bool hasLocalToken, bool hasPassword)
    {
        var handler = Dialer.CreateHandler();
        handler.UseProxy = !hasLocalToken; // the local token must not leave this host
        handler.AllowAutoRedirect = !hasPassword; // a redirect drops Authorization but would leak the token header
        return handler;
    }
}

using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>A feature of a request on loopback whose caller may read no log lines. The few routes that such a caller
/// reaches leave out every text that could quote one.</summary>
internal sealed record Stranger;

/// <summary>A feature of a request whose operator token a writer has verified.</summary>
internal sealed record VerifiedOperator;

/// <summary>A feature of a request for <c>/metrics</c> with a token for all tenants that a writer has
/// verified.</summary>
internal sealed record VerifiedScraper;

/// <summary>Decides who may use a listener on loopback without a token: root, Weir's own user, and the members of the
/// groups that can read the system's logs anyway.</summary>
/// <param name="findOwner">Returns the user at the other end of an accepted socket; null if it is unknown.</param>
/// <param name="groups">The groups whose members are trusted.</param>
/// <seealso href="docs/security.md"/>
internal sealed class LocalCallers(Func<Socket, uint?> findOwner, IReadOnlyList<string> groups)
{
    private const uint Root = 0;

    private static readonly string[] HostGroups = ["adm", "systemd-journal", "sudo", "wheel", "weir"];
    private static readonly string[] ProxyHeaders = ["Forwarded", "Via", "X-Real-IP"];

    public static LocalCallers OfProcess { get; } =
        new(SocketOwners.FindPeer, ChooseGroups(OwnInstallation.Current, OwnContainerId.Read()));

    /// <summary>A container trusts no group. With the host's network, its callers are the host's users, and the image
    /// may list their numbers in its own groups: Ubuntu's has user 1000 in <c>adm</c>.</summary>
    public static IReadOnlyList<string> ChooseGroups(Installation installation, string container) =>
        installation.Kind == InstallationKind.Pod || RunsInEngine(installation, container) ? [] : HostGroups;

    /// <summary>Whether Docker or Podman runs this process. <c>/.dockerenv</c> does not prove that, because a virtual
    /// machine that was made from an image keeps the file.</summary>
    /// <param name="container">The id of this process's container; "" if it is unknown.</param>
    public static bool RunsInEngine(Installation installation, string container) =>
        installation.Kind == InstallationKind.Container && (installation.IsPodman || container.Length > 0);

    /// <summary>Whether a reverse proxy has sent the request, so that the owner of the connection says nothing about
    /// the caller. A plain <c>proxy_pass</c> of nginx adds no header, but uses HTTP/1.0.</summary>
    public static bool IsForwarded(HttpRequest request) =>
        HttpProtocol.IsHttp10(request.Protocol) || ProxyHeaders.Any(request.Headers.ContainsKey)
        || request.Headers.Keys.Any(name => name.StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether the request gets full access. The owner is looked up once for each connection.</summary>
    public bool Admit(HttpContext context)
    {
        var socket = context.Features.Get<IConnectionSocketFeature>()?.Socket;
        if (socket is null || IsForwarded(context.Request)) return false;
        // The listener speaks only HTTP/1, so the requests of a connection do not overlap.
        var items = context.Features.Get<IConnectionItemsFeature>()!.Items;
        if (items.TryGetValue(this, out var known)) return known is true;
        var isTrusted = IsTrusted(findOwner(socket));
        items[this] = isTrusted;
        return isTrusted;
    }

    /// <summary>Says why a request needs a token.</summary>
    public string Explain(HttpRequest request)
    {
        if (IsForwarded(request)) return "a request through a reverse proxy, or in HTTP/1.0, needs a token";
        var others = groups.Count == 0 ? " and Weir's own user"
            : $", Weir's own user and members of the groups {string.Join(", ", groups)}";
        return $"without a token, only root{others} have access";
    }

    private bool IsTrusted(uint? user) =>
        user is not null && (user == Root || user == LibC.EffectiveUser() || UserGroups.IsInAny(user.Value, groups));
}

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>The facts that the web UI needs about the listener. It is set as a feature on each request for the UI's
/// files.</summary>
/// <param name="Prefix">The path under which all routes are also served; empty if there is none.</param>
/// <param name="ChecksOwner">The listener is on loopback without a token or password.</param>
internal sealed record PageListener(PathString Prefix, bool ChecksOwner);

/// <summary>The paths of the web UI. Its files are the same on every node and reveal nothing about it, so they are
/// served without the token, unlike the API that they call. The password of the <c>http</c> block still applies to
/// them.</summary>
internal static class PagePaths
{
    public const string Root = "/";
    public const string Files = "/page";

    /// <summary>Pages of Alloy's web UI, which redirect to the components screen.</summary>
    public const string AlloyGraph = "/graph";
    public const string AlloyComponent = "/component";

    public static bool Contains(PathString path) =>
        path == Root || path.StartsWithSegments(Files, StringComparison.OrdinalIgnoreCase)
        || path.StartsWithSegments(AlloyGraph, StringComparison.OrdinalIgnoreCase)
        || path.StartsWithSegments(AlloyComponent, StringComparison.OrdinalIgnoreCase);
}

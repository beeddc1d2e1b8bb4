namespace Weir.Node.Platform.Http.Server;

/// <summary>What the web UI needs to know about the listener. A feature of each request for its files.</summary>
/// <param name="Prefix">The path under which all routes are also served; empty if there is none.</param>
/// <param name="IsUnrestricted">Neither a token nor a password is required.</param>
internal sealed record PageListener(PathString Prefix, bool IsUnrestricted);

/// <summary>Where the page for people is. Its files are the same on every node and show nothing of it, so they need no
/// credentials: what they ask the API for does.</summary>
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

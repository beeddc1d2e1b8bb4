namespace Weir.Node.Platform.Http.Server;

/// <summary>Where the page for people is. Its files are the same on every node and show nothing of it, so they need no
/// credentials: what they ask the API for does.</summary>
internal static class PagePaths
{
    public const string Root = "/";
    public const string Files = "/page";

    public static bool Contains(PathString path) =>
        path == Root || path.StartsWithSegments(Files, StringComparison.OrdinalIgnoreCase);
}

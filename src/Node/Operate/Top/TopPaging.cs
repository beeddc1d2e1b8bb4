using Weir.Node.Operate.Nodes;

namespace Weir.Node.Operate.Top;

/// <summary>Decides how <c>weir top</c> pages its lists. The node filters, sorts and pages a list that is longer than
/// one page, and the command handles a shorter one locally.</summary>
internal static class TopPaging
{
    /// <summary>Rows on a page: several screens, and about 100 KB of JSON.</summary>
    public const int RowsMax = 200;

    /// <summary>The sort keys of the columns in <see cref="TopRows"/>.</summary>
    private static readonly string[] NodeKeys =
        ["node", "state", "roles", "version", "shards", "lanes", "spool", "budget", "health"];

    private static readonly string[] LaneKeys =
        ["endpoint", "tenant", "node", "state", "backlog", "lag", "rate", "error"];

    public static string GetList(TopView view) => view switch
    {
        TopView.Nodes => ClusterQuery.Members,
        TopView.Lanes => ClusterQuery.Lanes,
        _ => ClusterQuery.Names,
    };

    public static bool IsPaged(TopView view, TopData? data) => data?.Cluster.Page is { } page
        && view switch { TopView.Nodes => page.Nodes, TopView.Lanes => page.Lanes, _ => 0 } > RowsMax;

    /// <param name="last">The previous response, which says how many nodes and lanes there are. Null before the first
    /// response.</param>
    public static ClusterQuery CreateQuery(TopState state, TopData? last)
    {
        var view = state.View;
        if (!IsPaged(view, last)) return new ClusterQuery(GetList(view), RowsMax);
        var keys = view == TopView.Nodes ? NodeKeys : LaneKeys;
        return new ClusterQuery(
            GetList(view), RowsMax, state.Page * RowsMax, state.Filter, keys[state.SortedBy % keys.Length]);
    }
}

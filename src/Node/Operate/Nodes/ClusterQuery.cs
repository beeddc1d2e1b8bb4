using System.Globalization;

namespace Weir.Node.Operate.Nodes;

/// <summary>The query parameters that select one page of <c>/api/v1/cluster</c> or <c>/api/v1/hosts</c>.</summary>
/// <param name="List">One of <see cref="Members"/>, <see cref="Lanes"/> and <see cref="Names"/>.</param>
/// <param name="Limit">Rows on a page; 1 to <see cref="LimitMax"/>.</param>
/// <param name="Sort">A sort key of the list; "" puts rows in trouble first.</param>
/// <param name="Node">Only rows of the node with this id, or <c>self</c>; "" for all nodes.</param>
internal sealed record ClusterQuery(
    string List, int Limit, int Offset = 0, string Filter = "", string Sort = "", string Node = "")
{
    public const string Members = "members";
    public const string Lanes = "lanes";
    public const string Names = "names";
    public const int LimitMax = 1000;

    public string ToPath() => string.Create(CultureInfo.InvariantCulture,
        $"/api/v1/cluster?list={List}&limit={Limit}&offset={Offset}&sort={Sort}")
        + $"&filter={Uri.EscapeDataString(Filter)}&node={Uri.EscapeDataString(Node)}";

    /// <summary>Returns the offset of the page to serve. An offset past the end gives the last page, because a list can
    /// shrink between requests.</summary>
    public int GetOffset(int matched) => Offset < matched ? Offset : Math.Max(matched - 1, 0) / Limit * Limit;

    /// <param name="query">Null if the request has no <c>limit</c>, and therefore gets all rows.</param>
    /// <param name="error">Names the invalid parameter; "" on success.</param>
    public static bool TryParse(IQueryCollection parameters, out ClusterQuery? query, out string error)
    {
        (query, error) = (null, "");
        if (!parameters.ContainsKey("limit")) return true;
        var (list, sort, offset) = (Read("list", Members), Read("sort", ""), 0);
        var keys = PagedCluster.GetSortKeys(list);
        if (!int.TryParse(Read("limit", ""), CultureInfo.InvariantCulture, out var limit) || limit is < 1 or > LimitMax)
            error = $"limit must be a number from 1 to {LimitMax}";
        else if (!int.TryParse(Read("offset", "0"), CultureInfo.InvariantCulture, out offset) || offset < 0)
            error = "offset must be a number, 0 or more";
        else if (list is not (Members or Lanes or Names)) error = "list must be members, lanes or names";
        else if (sort.Length > 0 && !keys.Contains(sort)) error = $"sort must be one of {string.Join(", ", keys)}";
        else query = new ClusterQuery(list, limit, offset, Read("filter", ""), sort, Read("node", ""));
        return query is not null;

        string Read(string name, string fallback) =>
            parameters[name].ToString() is { Length: > 0 } text ? text : fallback;
    }
}

using System.Globalization;
using Weir.Node.OperatingSystem.Http.Server;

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

    /// <summary>Describes the parameters that every list with pages has.</summary>
    public static ApiParameter[] DescribePage() =>
    [
        ApiParameter.Integer("limit", "Return one page with this many rows.", 1, LimitMax),
        ApiParameter.Integer("offset", "The rows before the page.", 0, int.MaxValue) with { Requires = "limit" },
        ApiParameter.Text("filter", "Only the rows that contain this text.") with { Requires = "limit" },
    ];

    /// <summary>Describes the parameters that choose and order a list of <c>/api/v1/cluster</c>.</summary>
    public static ApiParameter[] DescribeLists() =>
    [
        ApiParameter.Choice("list", "The list to page through.", Members, Lanes, Names) with { Requires = "limit" },
        ApiParameter.Text("sort", "The column to sort by. Default: problems first.") with { Requires = "limit" },
        ApiParameter.Text("node", "Only the rows of the node with this id, or self.") with { Requires = "limit" },
    ];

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
        if (Read("limit", "").Length == 0) return true;
        var list = Read("list", Members);
        var sort = Read("sort", "");
        var limit = int.Parse(Read("limit", ""), CultureInfo.InvariantCulture);
        var offset = int.Parse(Read("offset", "0"), CultureInfo.InvariantCulture);
        var keys = PagedCluster.GetSortKeys(list);
        if (sort.Length > 0 && !keys.Contains(sort)) error = $"sort must be one of {string.Join(", ", keys)}";
        else query = new ClusterQuery(list, limit, offset, Read("filter", ""), sort, Read("node", ""));
        return query is not null;

        string Read(string name, string fallback) =>
            parameters[name].ToString() is { Length: > 0 } text ? text : fallback;
    }
}

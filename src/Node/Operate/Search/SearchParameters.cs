using System.Globalization;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Operate.Search;

/// <summary>Reads the parameters of a search.</summary>
/// <remarks>An invalid parameter causes an <see cref="InvalidDataException"/>, whose message is meant for the
/// client.</remarks>
internal sealed class SearchParameters(HttpContext context, DateTimeOffset now)
{
    public long Now => UnixNanoseconds.Of(now);

    public string this[string name] => context.Request.Query[name].ToString();

    /// <summary>Describes the parameters that select lines.</summary>
    public static ApiParameter[] DescribeSelection() =>
    [
        ApiParameter.Text("filter", "A search filter. Default: all lines."),
        ApiParameter.Text("since", "The start of the period: a time, or a duration before now."),
        ApiParameter.Text("until", "The end of the period: a time, or a duration before now."),
        ApiParameter.Node, ApiParameter.Tenant,
    ];

    /// <summary>Describes the parameters of <see cref="ReadOrder"/> and <see cref="ReadNodes"/>.</summary>
    public static ApiParameter[] DescribeOrder() =>
    [
        .. DescribeSelection(), ApiParameter.Flag("contains", "Match parts of words."),
        ApiParameter.Flag("spool", "False leaves out undelivered lines."),
    ];

    /// <summary>Reads the filter, tenant and period of a search. The caller sets the limit.</summary>
    public SearchLines ReadOrder()
    {
        var order = new SearchLines
        {
            Filter = this["filter"], Tenant = this["tenant"], From = ReadTime("since") ?? 0,
            To = ReadTime("until") ?? long.MaxValue, SkipsSpool = this["spool"] == "false",
        };
        try
        {
            if (ReadFlag("contains")) order.Filter = LogFilter.ToContains(order.Filter);
            _ = LogFilter.ParseSearch(order.Filter);
        }
        catch (LogQlException malformed)
        {
            throw new InvalidDataException($"filter: {malformed.Message}");
        }

        return order.From <= order.To ? order : throw new InvalidDataException("since must be earlier than until");
    }

    /// <returns>Nanoseconds since the epoch; null when it is not given.</returns>
    public long? ReadTime(string name) => this[name] is { Length: > 0 } text
        ? SearchTime.Parse(text, now, TimeZoneInfo.Utc)?.Nanoseconds
            ?? throw new InvalidDataException($"{name}={text} {SearchTime.Expected}")
        : null;

    // The route's ApiOperation has already checked the values that the next methods read.
    public bool ReadFlag(string name) => this[name] == "true";

    public int ReadNumber(string name, int standard) =>
        this[name].Length > 0 ? int.Parse(this[name], CultureInfo.InvariantCulture) : standard;

    public bool ReadIsForward() => this["direction"] == "forward";

    public Roster ReadRoster(Members members)
    {
        if (context.Features.Get<TenantScope>() is { } scope)
            return Roster.Read(members, scope.Tenants, isLimited: true);
        return Roster.Read(members, this["tenant"].Length > 0 ? [this["tenant"]] : null);
    }

    /// <summary>Returns the nodes that the <c>node</c> parameter selects, or all nodes without it. Absent nodes are
    /// included.</summary>
    public IReadOnlyList<Member> ReadNodes(Roster roster)
    {
        var wanted = this["node"];
        Member[] meant =
        [
            .. roster.Nodes.Where(node => wanted.Length == 0 || wanted == node.Id || wanted == node.State.Name
                || wanted == roster.Names.Of(node.Id)),
        ];
        return meant.Length > 0 || wanted.Length == 0
            ? meant : throw new InvalidDataException($"node {wanted} not found: see {CommandCatalogue.Nodes}");
    }
}

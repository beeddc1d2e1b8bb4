using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Operate.Patterns;

internal enum PatternSource { Auto, Store, Live }

/// <summary>Selects the lines to group into patterns or into kinds of errors.</summary>
/// <param name="Order">The search request for the nodes. Both ends of its period are set.</param>
internal sealed record GroupingRequest(
    SearchLines Order, Roster Roster, IReadOnlyList<Member> Nodes, PatternSource Source, int SampleSeconds)
{
    private const int SampleSecondsDefault = 5;

    /// <summary>Describes the parameters of <see cref="ReadAsync"/>.</summary>
    public static ApiParameter[] DescribeParameters() =>
    [
        .. SearchParameters.DescribeOrder(),
        ApiParameter.Choice("source", "Read stored lines, or sample live ones.", "auto", "store", "live"),
        ApiParameter.Integer("seconds", "The duration of a live sample.", 1, PatternScan.SampleSecondsMax),
    ];

    /// <summary>Answers with JSON, or with 400 if a parameter is invalid.</summary>
    public static async Task AnswerAsync<T>(
        HttpContext context, TimeProvider time, Func<SearchParameters, CancellationToken, Task<T>> answer)
    {
        try
        {
            var asked = new SearchParameters(context, time.GetUtcNow());
            await AdminServer.JsonAsync(context, await answer(asked, context.RequestAborted));
        }
        catch (Exception mistake) when (mistake is InvalidDataException or LogQlException)
        {
            await ErrorResponse.WriteAsync(
                context, StatusCodes.Status400BadRequest, mistake.Message, CommandCatalogue.Nodes);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has disconnected, and the nodes have been told to stop.
        }
    }

    /// <param name="periodDefault">The length of the period if the request has no <c>since</c>, in nanoseconds.</param>
    /// <exception cref="InvalidDataException">A parameter is invalid.</exception>
    public static async Task<GroupingRequest> ReadAsync(
        SearchParameters asked, long periodDefault, Participation cluster, TimeProvider time, CancellationToken cancel)
    {
        var order = asked.ReadOrder();
        var source = asked["source"] switch
        {
            "store" => PatternSource.Store,
            "live" => PatternSource.Live,
            // Use only stored lines if the period is over, because a live sample says nothing about it.
            _ => order.To < asked.Now ? PatternSource.Store : PatternSource.Auto,
        };
        if (order.To == long.MaxValue) order.To = Math.Max(asked.Now, order.From);
        if (asked["since"].Length == 0) order.From = Math.Max(0, order.To - periodDefault);
        var seconds = asked.ReadNumber("seconds", SampleSecondsDefault);
        await FleetSearch.WaitForStartAsync(cluster, time, cancel);
        var roster = asked.ReadRoster(cluster.Members);
        var nodes = asked.ReadNodes(roster);
        if (order.From == 0)
        {
            // If the period has no start, the trend begins at the oldest stored line.
            var first = new SearchLines { To = order.To, Tenant = order.Tenant, Limit = 1, IsForward = true };
            if ((await new FleetSearch(cluster, roster, nodes, time).FindAsync(first, cancel)).Lines is [var oldest])
                order.From = Math.Min(oldest.ReadTime(), order.To);
        }

        return new GroupingRequest(order, roster, nodes, source, seconds);
    }
}

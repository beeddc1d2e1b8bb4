using System.Text;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Operate.Search;

/// <summary><c>/api/v1/logs</c>: searches the stored and undelivered lines of all nodes, counts them, and returns the
/// context of a line.</summary>
internal sealed class SearchRoutes(Participation cluster, TimeProvider time) : IAdminRoutes
{
    public const string Path = FilterHints.SearchPath;

    private const long Minute = 60 * UnixNanoseconds.PerSecond;

    /// <summary>The bucket lengths for line counts, in seconds. Longer buckets are whole days.</summary>
    private static readonly int[] Steps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21600, 43200];

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(Path, context => AnswerAsync(context, FindAsync)).Describe(static () => new(
            "searchLogs", "Search the stored and undelivered lines of all nodes", typeof(LinesAnswer),
            [
                .. SearchParameters.DescribeOrder(),
                ApiParameter.Integer("limit", "The most lines or entries.", 1, SearchLimits.LinesMax),
                ApiParameter.Choice("direction", "Backward is newest first.", "backward", "forward"),
                ApiParameter.Flag("entries", "Return all lines of each matching entry."),
            ]));
        routes.MapGet($"{Path}/counts", context => AnswerAsync(context, CountAsync)).Describe(static () => new(
            "countLogs", "Count the lines that match a filter", typeof(CountsAnswer),
            SearchParameters.DescribeOrder()));
        routes.MapGet($"{Path}/context", context => AnswerAsync(context, FindAroundAsync)).Describe(static () => new(
            "getLogContext", "Get the lines around a line", typeof(LinesAnswer),
            ApiParameter.Text("stream", "The labels of the line.") with { IsRequired = true },
            ApiParameter.Text("at", "The timestamp of the line.") with { IsRequired = true },
            ApiParameter.Text("through", "The timestamp of a later line. The lines up to it are included."),
            ApiParameter.Integer("limit", "The most lines from at to through.", 1, SearchLimits.LinesMax),
            ApiParameter.Integer("lines", "The lines or entries on each side.", 1, SearchLimits.ContextMax),
            ApiParameter.Flag("entries", "Return whole entries."), ApiParameter.Node, ApiParameter.Tenant));
    }

    private async Task AnswerAsync<T>(
        HttpContext context, Func<SearchParameters, FleetSearch, CancellationToken, Task<T>> search)
    {
        try
        {
            var asked = new SearchParameters(context, time.GetUtcNow());
            await FleetSearch.WaitForStartAsync(cluster, time, context.RequestAborted);
            var roster = asked.ReadRoster(cluster.Members);
            var fleet = new FleetSearch(cluster, roster, asked.ReadNodes(roster), time);
            await AdminServer.JsonAsync(context, await search(asked, fleet, context.RequestAborted));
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

    private static Task<LinesAnswer> FindAsync(SearchParameters asked, FleetSearch fleet, CancellationToken cancel)
    {
        var order = asked.ReadOrder();
        order.Limit = asked.ReadNumber("limit", SearchLimits.LinesDefault);
        order.IsForward = asked.ReadIsForward();
        order.ReadsEntries = asked.ReadFlag("entries");
        return fleet.FindAsync(order, cancel);
    }

    private static async Task<CountsAnswer> CountAsync(
        SearchParameters asked, FleetSearch fleet, CancellationToken cancel)
    {
        var order = asked.ReadOrder();
        var (start, end) = (order.From, order.To == long.MaxValue ? Math.Max(asked.Now, order.From) : order.To);
        if (asked["since"].Length == 0)
        {
            var first = new SearchLines { To = end, Tenant = order.Tenant, Limit = 1, IsForward = true };
            start = (await fleet.FindAsync(first, cancel)).Lines is [var oldest] ? oldest.ReadTime() : end;
            start = Math.Max(0, Math.Min(start, end - Minute));
        }

        order.Step = StepOf(end - start);
        order.BucketsFrom = start / order.Step * order.Step;
        order.Buckets = (int)(Math.Max(0, end - 1 - order.BucketsFrom) / order.Step) + 1;
        return await fleet.CountAsync(order, cancel);
    }

    private static long StepOf(long span)
    {
        const long day = 24 * 3600;
        var seconds = (span / SearchLimits.BucketsMax + UnixNanoseconds.PerSecond - 1) / UnixNanoseconds.PerSecond;
        return UnixNanoseconds.PerSecond
            * (seconds <= Steps[^1] ? Steps.First(step => step >= seconds) : (seconds + day - 1) / day * day);
    }

    /// <summary>Returns the lines of a source before, at and after a timestamp, oldest first. With <c>entries</c>, it
    /// returns whole entries. With <c>through</c>, it does so for a period. If the period has more lines than the
    /// limit, the answer ends there, and its <see cref="LinesAnswer.LastMatch"/> says so.</summary>
    private static async Task<LinesAnswer> FindAroundAsync(
        SearchParameters asked, FleetSearch fleet, CancellationToken cancel)
    {
        var at = asked.ReadTime("at") ?? throw new InvalidDataException("at is missing: pass the timestamp of a line");
        var (filter, lines) = (SourceOf(asked["stream"]), asked.ReadNumber("lines", 5));
        var readsEntries = asked.ReadFlag("entries");
        if (readsEntries) lines++; // one more, because the entry at this timestamp may extend to both sides
        Task<LinesAnswer> ReadAsync(long from, long to, int limit) => fleet.FindAsync(new SearchLines
        {
            Filter = filter, Tenant = asked["tenant"], From = from, To = to, Limit = limit, IsForward = from >= at,
            ReadsEntries = readsEntries,
        }, cancel);
        var before = await ReadAsync(0, at, lines);
        var through = Math.Max(at, asked.ReadTime("through") ?? at);
        var limit = asked.ReadNumber("limit", SearchLimits.LinesMax);
        var same = await ReadAsync(at, through + 1, limit);
        var isCut = through > at && same.HasMore;
        var after = isCut ? same with { Lines = [] } : await ReadAsync(through + 1, long.MaxValue, lines);
        string[] missing = [.. before.Searched.Missing.Union(same.Searched.Missing).Union(after.Searched.Missing)];
        var entries = Enumerable.Reverse(before.GroupEntries())
            .Concat(same.GroupEntries()).Concat(after.GroupEntries());
        if (readsEntries)
        {
            entries = entries.DistinctBy(entry => (entry[0].Node, entry[0].Tenant, entry[0].Entry))
                .OrderBy(entry => entry[0].ReadTime());
        }

        return new LinesAnswer(
            [.. entries.SelectMany(entry => entry)], before.HasMore || after.HasMore,
            same.Searched with { Missing = missing },
            LastMatch: isCut ? (same.Lines is [.., var last] ? last.Timestamp : asked["at"]) : null);
    }

    /// <summary>Returns the selector for all lines of a stream's source, across all levels and both stdout and
    /// stderr.</summary>
    private static string SourceOf(string stream)
    {
        var labels = new List<Label>();
        if (!LabelText.TryParse(Encoding.UTF8.GetBytes(stream), labels, out var fault))
            throw new InvalidDataException($"stream: {fault}: specify the labels of a line, {{service=\"api\"}}");
        return SourceSelector.Create(labels.Where(label => label is not ("stream", "stdout" or "stderr")));
    }
}

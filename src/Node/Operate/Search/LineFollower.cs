using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.WebUtilities;
using Weir.Node.Operate.LiveTail;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Checksums;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Search;

/// <summary><c>weir logs --follow</c> prints the latest stored lines and then follows a live tail, without
/// duplicates.</summary>
/// <param name="node">Only lines of this node are printed. Null for all nodes.</param>
/// <param name="tenant">Only lines of this tenant are printed. Null for all tenants.</param>
internal sealed class LineFollower(AdminClient client, LinePrinter printer, string? node, string? tenant)
{
    /// <summary>The delay before searching for the lines that were read just before the live tail began. The tail
    /// misses them, and a search finds them only when they reach the spool, after <c>batch_wait</c> (1 s by
    /// default).</summary>
    private static readonly TimeSpan StoredAfter = TimeSpan.FromMilliseconds(1200);

    /// <summary>Extra time that is searched before a gap, to cover the lines that were in transit when the connection
    /// broke.</summary>
    private static readonly TimeSpan GapMargin = TimeSpan.FromSeconds(10);

    private readonly SeenLines _seen = new();

    /// <summary>Whether to print only new lines, as with <c>-n 0</c>.</summary>
    public bool SkipsStored { get; init; }

    /// <param name="search">The API path, with its query, that returns the latest stored lines.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> FollowAsync(string search, string filter, CancellationToken cancel)
    {
        using var stop = OutputPipe.CancelWhenClosed(client.Output, cancel);
        cancel = stop.Token;
        try
        {
            await new TailEvents(client, filter, Take)
            {
                ReadsEntries = printer.ReadsEntries,
                OpenedAsync = gap =>
                    gap is null ? PrintLastAsync(search, cancel) : FillAsync(search, gap.Value, cancel),
            }.FollowAsync(cancel);
            return ExitCodes.Undecided;
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            return ExitCodes.Done;
        }
    }

    private async Task PrintLastAsync(string search, CancellationToken cancel)
    {
        var last = await client.GetAsync<LinesAnswer>(search, cancel);
        printer.PrintNotes(last.Searched);
        await printer.LearnNamesAsync(last.Lines, cancel);
        if (SkipsStored) return;
        Print(last);
        await Task.Delay(StoredAfter, TimeProvider.System, cancel);
        Print(await client.GetAsync<LinesAnswer>(search, cancel));
    }

    private async Task FillAsync(string search, TimeSpan gap, CancellationToken cancel)
    {
        await Task.Delay(StoredAfter, TimeProvider.System, cancel);
        var query = QueryHelpers.ParseQuery(search[SearchRoutes.Path.Length..]);
        query["since"] = $"{(long)(gap + GapMargin).TotalSeconds}s";
        query["limit"] = Readable.Count(SearchLimits.LinesMax);
        var missed = await client.GetAsync<LinesAnswer>(QueryHelpers.AddQueryString(SearchRoutes.Path, query), cancel);
        var reach = missed.Searched;
        var isFilled = !missed.HasMore && !reach.IsPartial && reach.Stores == reach.Nodes;
        printer.Say(isFilled ? "reconnected" : $"reconnected; lines of the last {Amount.Time(gap)} may be missing");
        Print(missed);
    }

    private void Take(JsonElement data, string nodeName)
    {
        var line = data.Deserialize(JsonText.TypeOf<LineAnswer>())! with { NodeName = nodeName };
        if ((tenant ?? line.Tenant) == line.Tenant
            && (node is null || node == line.Node || node == nodeName || node == nodeName.Split('@')[0])) Print(line);
    }

    private void Print(LinesAnswer newestFirst)
    {
        foreach (var line in Enumerable.Reverse(newestFirst.GroupEntries()).SelectMany(entry => entry)) Print(line);
    }

    /// <summary>Prints a line unless it was printed before. Only its beginning is compared, because a tail truncates
    /// long lines earlier than a search.</summary>
    private void Print(LineAnswer line)
    {
        const int compared = 1024;
        var source = TableHash.Of(Encoding.UTF8.GetBytes(line.Service), 0);
        var text = Encoding.UTF8.GetBytes(line.Line[..Math.Min(line.Line.Length, compared)]);
        if (_seen.TryAdd(source, line.ReadTime(), text)) printer.Print(line);
    }
}

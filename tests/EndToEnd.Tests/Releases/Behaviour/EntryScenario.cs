using System.Globalization;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Releases.Behaviour;

/// <summary>Crosses every source with every pace of a sender. Each pair has a pipeline of its own with one stage.
/// </summary>
internal static partial class EntryScenario
{
    private static readonly Dictionary<string, Func<ComparedNode, string, Task<LineSender>>> Sources = new()
    {
        ["file"] = (node, name) => Task.FromResult<LineSender>(new FileSender(node, name)),
        ["container"] = (_, name) => ContainerSender.StartAsync(name),
        ["tcp"] = (node, name) => Task.FromResult<LineSender>(new SyslogSender(node, name, "tcp")),
        ["tls"] = (node, name) => Task.FromResult<LineSender>(new SyslogSender(node, name, "tls")),
        ["udp"] = (node, name) => Task.FromResult<LineSender>(new SyslogSender(node, name, "udp")),
        ["push"] = (node, name) => Task.FromResult<LineSender>(new PushSender(node, name)),
    };

    private static readonly Pace[] Paces =
    [
        new("trickles", Lines: 150, LinesPerWrite: 1, Exits: false),
        new("bursts", Lines: 900, LinesPerWrite: 300, Exits: false),
        new("exits", Lines: 150, LinesPerWrite: 1, Exits: true),
    ];

    private static readonly TimeSpan WriteGap = TimeSpan.FromMilliseconds(10);

    /// <param name="isLossy">The stage drops lines by the clock, so only their share can be compared.</param>
    public static async Task PlayAsync(ComparedNode node, string stage, bool isLossy = false)
    {
        await using var sink = await LokiSink.StartAsync();
        var cells = new List<Cell>();
        try
        {
            foreach (var (source, create) in Sources)
                foreach (var pace in Paces)
                    cells.Add(new Cell($"{source}/{pace.Name}", pace, await create(node, $"{source}_{pace.Name}")));
            await node.StartAsync(ComparedNode.DescribeEndpoint(sink.PushUrl)
                + string.Concat(cells.Select(cell => cell.Sender.Describe(stage))));

            // The first line shows that a pipeline runs, so that the others are no backlog.
            await Task.WhenAll(cells.Select(cell => cell.Sender.OpenAsync()));
            await Task.WhenAll(cells.Select(cell => cell.Sender.WriteAsync(["2026-01-01 10:00:00 INFO started"])));
            await sink.WaitAsync(() => sink.Count >= cells.Count, Eventually.Patience, () => node.Process.Log);
            await Task.WhenAll(cells.Select(SendAsync));
            await node.SettleAsync(
                async () => sink.Arrivals.Sum(entry => Number().Count(entry.Line))
                    + (isLossy ? (int)await node.Process.MetricAsync("loki_process_dropped_lines_total") : 0),
                cells.Sum(cell => cell.Pace.Lines));

            foreach (var cell in cells) Observe(node, cell, sink, isLossy);
            node.ObserveSet("problems", await node.ListProblemsAsync());
        }
        finally
        {
            foreach (var cell in cells) await cell.Sender.DisposeAsync();
        }
    }

    private static async Task SendAsync(Cell cell)
    {
        foreach (var lines in Enumerable.Range(1, cell.Pace.Lines).Select(CreateLine).Chunk(cell.Pace.LinesPerWrite))
        {
            await Task.Delay(WriteGap);
            await cell.Sender.WriteAsync(lines);
        }

        if (cell.Pace.Exits) await cell.Sender.ExitAsync();
    }

    /// <summary>Every three lines are an error with its stack trace.</summary>
    private static string CreateLine(int number) => (number % 3) switch
    {
        1 => $"2026-01-01 10:00:00 ERROR cannot pay for order{number}",
        2 => $"java.lang.IllegalStateException: order{number} is closed",
        _ => $"\tat shop.Cart.order{number}(Cart.java:7)",
    };

    private static void Observe(ComparedNode node, Cell cell, LokiSink sink, bool isLossy)
    {
        var entries = sink.Arrivals
            .Where(entry => entry.Stream.Contains($"\"{cell.Sender.Name}\"", StringComparison.Ordinal)).ToList();
        var numbers = entries.SelectMany(entry => Number().Matches(entry.Line))
            .Select(match => int.Parse(match.Value, CultureInfo.InvariantCulture)).ToList();
        var share = numbers.Count * 3 >= cell.Pace.Lines * 2 ? "most lines" : "under two thirds of the lines";
        node.Observe(cell.Key, isLossy ? share : $"lines {DescribeRuns(numbers)} in {entries.Count - 1} entries");
        node.ObserveSet($"{cell.Key}/labels", entries.Select(entry => entry.Stream));
        node.Observe($"{cell.Key}/text",
            string.Join(" | ", entries.Take(isLossy ? 1 : 4).Select(entry => entry.Line.ReplaceLineEndings(@"\n"))));
    }

    /// <summary>As in <c>1-40, 38-150</c>, which shows gaps, duplicates and the order.</summary>
    private static string DescribeRuns(List<int> numbers)
    {
        var firsts = numbers.Where((number, at) => at == 0 || numbers[at - 1] != number - 1);
        var lasts = numbers.Where((number, at) => at == numbers.Count - 1 || numbers[at + 1] != number + 1);
        return string.Join(", ", firsts.Zip(lasts, (first, last) => $"{first}-{last}"));
    }

    [GeneratedRegex(@"(?<=order)\d+")]
    private static partial Regex Number();

    private sealed record Pace(string Name, int Lines, int LinesPerWrite, bool Exits);

    private sealed record Cell(string Key, Pace Pace, LineSender Sender);
}

using System.Text;
using Weir.Node.Operate.Search;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Watch.Alerting;

/// <summary>Reads the lines that a rule can count from the search API, page by page: oldest first, and each once.
/// </summary>
/// <param name="search">Takes a filter and the first nanosecond, and returns one page, oldest first.</param>
internal sealed class StoredLines(Func<string, long, Task<LinesAnswer>> search)
{
    /// <summary>The limit on lines read for one rule. Each line passes through the API as JSON.</summary>
    public const int LinesMax = 2_000_000;

    private readonly LabelSets _labels = new();

    /// <summary>Why lines are missing from the result.</summary>
    public HashSet<string> Gaps { get; } = [];

    /// <summary>Creates the search filter for a counter: its selector and the line filters before the first stage. The
    /// stages run in the replay, which needs the lines unchanged.</summary>
    public static string CreateFilter(LineCounter counter)
    {
        var text = counter.Spec.Text;
        // A `new` rule needs all lines of the selected services, not only the matching ones: it examines whole
        // multi-line entries, and a service's learning hour begins with its first line.
        var needsAll = counter.Spec.ListsKinds;
        if (counter.Filter.Query is null) return needsAll ? SelectServiceTerms(text) : text;
        var tokens = LogQlLexer.Scan(text);
        var first = tokens.FindIndex(token => token.Is("{"));
        if (needsAll) return text[tokens[first].Position..(tokens.Find(token => token.Is("}")).Position + 1)];
        var depth = 0;
        var end = tokens.FindIndex(first, token => token.Is("|") || token.Is("[") || token.Kind == LogQlTokenKind.End
            || (depth += token.Is("(") ? 1 : token.Is(")") ? -1 : 0) < 0);
        return text[tokens[first].Position..tokens[end].Position];
    }

    /// <param name="add">Gets a batch and its tenant, and does not keep the batch.</param>
    /// <returns>The timestamp at which <see cref="LinesMax"/> was reached; null if all lines were read.</returns>
    public async Task<long?> ReadAsync(IEnumerable<string> filters, long from, Action<LogBatch, string> add)
    {
        var cursors = filters.Distinct().Select(filter => new Cursor(filter) { From = from }).ToList();
        // Deduplicate the lines of one timestamp, because filters and pages overlap.
        var seen = new HashSet<(string Tenant, LabelSet Stream, string Line)>();
        var (time, count) = (0L, 0);
        while (await TakeOldestAsync(cursors) is { } line)
        {
            if (line.ReadTime() != time) seen.Clear();
            time = line.ReadTime();
            var stream = _labels.Of(line.Labels);
            if (!seen.Add((line.Tenant, stream, line.Line))) continue;
            if (++count > LinesMax) return time;
            using var batch = CreateBatch(line, stream);
            add(batch, line.Tenant);
        }

        return null;
    }

    private static string SelectServiceTerms(string filter) => string.Join(' ', CounterText.NormalizeFilter(filter)
        .Split('\n').Where(term => term.StartsWith("service=", StringComparison.Ordinal)));

    private static LogBatch CreateBatch(LineAnswer line, LabelSet stream)
    {
        var text = Encoding.UTF8.GetBytes(line.Line);
        byte[] metadata = [.. line.Fields?.SelectMany(one => PushRequestWriter.MetadataOf(one.Key, one.Value)) ?? []];
        var batch = new LogBatch(text.Length + metadata.Length + 1, entries: 1);
        var start = batch.Append(metadata);
        ref var entry = ref batch.Add(line.ReadTime(), stream, text, 0);
        entry.MetadataStart = start;
        entry.MetadataLength = metadata.Length;
        return batch;
    }

    private async Task<LineAnswer?> TakeOldestAsync(List<Cursor> cursors)
    {
        foreach (var cursor in cursors)
            while (cursor.Lines.Count == 0 && cursor.HasMore) await FillAsync(cursor);
        return cursors.Where(one => one.Lines.Count > 0).MinBy(one => one.Lines.Peek().ReadTime())?.Lines.Dequeue();
    }

    private async Task FillAsync(Cursor cursor)
    {
        var page = await search(cursor.Filter, cursor.From);
        Gaps.UnionWith(page.Searched.Missing);
        foreach (var line in page.Lines) cursor.Lines.Enqueue(line);
        cursor.HasMore = page.HasMore && page.Lines.Count > 0;
        if (!cursor.HasMore) return;
        // A page can end among the lines of one timestamp, so the next one begins there again.
        var last = page.Lines[^1].ReadTime();
        if (last <= cursor.From) Gaps.Add("more lines have one timestamp than a search returns");
        cursor.From = Math.Max(last, cursor.From + 1);
    }

    private sealed class Cursor(string filter)
    {
        public string Filter => filter;

        public Queue<LineAnswer> Lines { get; } = new();

        public long From { get; set; }

        public bool HasMore { get; set; } = true;
    }
}

using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Weir.Routing.Foundation.Ports;

namespace Weir.Support;

/// <summary>The reading side of an endpoint in memory: answers as Loki does, from what it is told the endpoint holds,
/// unless a test has it answer something else.</summary>
public sealed partial class ScriptedLogQuery(Func<IEnumerable<ReceivedEntry>> held) : ILogQuery
{
    private readonly Lock _gate = new();
    private readonly List<LogPageQuery> _asked = [];
    private readonly ConcurrentDictionary<string, SortedDictionary<string, string>> _shown = new();

    /// <summary>Asked first; null answers from what the endpoint holds.</summary>
    public Func<LogPageQuery, QueryAnswer?> Instead { get; set; } = _ => null;

    /// <summary>Waited for before each answer.</summary>
    public Func<CancellationToken, ValueTask> Delay { get; set; } = _ => ValueTask.CompletedTask;

    /// <summary>Whether metadata stands beside each entry, as newer Lokis do when asked to.</summary>
    public bool IsCategorized { get; set; } = true;

    /// <summary>Loki's <c>discover_service_name</c>. With none, it adds no <c>service_name</c>.</summary>
    public IReadOnlyList<string> ServiceLabels { get; init; } = LokiRules.ServiceLabels;

    /// <summary>Further labels that Loki adds to each stream, such as a shard; with a comma in front.</summary>
    public string Added { get; set; } = "";

    public IReadOnlyList<LogPageQuery> Asked
    {
        get
        {
            lock (_gate) return [.. _asked];
        }
    }

    public static QueryAnswer Status(int status) => new(QueryOutcome.Answered, status, "no", default);

    public static QueryAnswer Json(string json) =>
        new(QueryOutcome.Answered, 200, "", Encoding.UTF8.GetBytes(json));

    public async ValueTask<QueryAnswer> QueryAsync(LogPageQuery query, string tenant, CancellationToken cancel)
    {
        lock (_gate) _asked.Add(query);
        await Delay(cancel);
        if (Instead(query) is { } instead) return instead;
        if (query.Step > TimeSpan.Zero) return Json(Count(query, tenant));
        var matchers = Matchers().Matches(query.Selector);
        var found = List(query).Where(entry => entry.Tenant == tenant && entry.Timestamp >= query.From
                && entry.Timestamp < query.To && IsMatch(matchers, LabelsOf(entry)))
            .Distinct().OrderBy(entry => entry.Timestamp).Take(query.Limit);
        return Json(Render(found));
    }

    public void Dispose()
    {
        // Nothing is held.
    }

    /// <summary>Answers <c>sum by (…) (count_over_time({…}[1h]))</c>: of an entry that came twice both
    /// count.</summary>
    private string Count(LogPageQuery query, string tenant)
    {
        var names = query.Selector.Split('(')[1].Split(')')[0].Split(',');
        var matchers = Matchers().Matches(query.Selector);
        var range = query.Selector[(query.Selector.LastIndexOf('[') + 1)..^3]; // as long as a step, or for one instant
        var seconds = long.Parse(range[..^1], CultureInfo.InvariantCulture) * (range[^1] == 'h' ? 3600 : 1);
        var step = seconds * 1_000_000_000;
        var series = List(query).Where(entry => entry.Tenant == tenant && entry.Timestamp > query.From - step
                && entry.Timestamp <= query.To && IsMatch(matchers, LabelsOf(entry)))
            .GroupBy(entry => JsonSerializer.Serialize(
                LabelsOf(entry).Where(label => names.Contains(label.Key)).ToDictionary()))
            .Select(same => $$"""{"metric":{{same.Key}},"values":[{{string.Join(',', Values(same))}}]}""");
        return $$"""{"status":"success","data":{"resultType":"matrix","result":[{{string.Join(',', series)}}] } }""";

        IEnumerable<string> Values(IEnumerable<ReceivedEntry> entries) => entries
            .CountBy(entry => (entry.Timestamp - 1 - query.From + step) / step)
            .Select(at => $"[{(query.From + at.Key * step) / 1_000_000_000},\"{at.Value}\"]");
    }

    /// <summary>Applies the only filter on metadata that Weir uses.</summary>
    private IEnumerable<ReceivedEntry> List(LogPageQuery query) => query.Selector.Contains("| split_part=\"\"")
        ? held().Where(entry => !entry.Metadata.Contains("\"split_part\"")) : held();

    private static bool IsMatch(MatchCollection matchers, SortedDictionary<string, string> labels) =>
        matchers.All(matcher =>
        {
            var value = labels.GetValueOrDefault(matcher.Groups[1].Value, "");
            var wanted = Regex.Unescape(matcher.Groups[3].Value);
            return matcher.Groups[2].Value == "=" ? value == wanted : Regex.IsMatch(value, $"^(?:{wanted})$");
        });

    private SortedDictionary<string, string> LabelsOf(ReceivedEntry entry) =>
        _shown.GetOrAdd(entry.Stream + Added, Distribute);

    /// <summary>Changes the labels as Loki's distributor does. <c>LokiContractTests</c> compares the two.</summary>
    private SortedDictionary<string, string> Distribute(string stream)
    {
        var labels = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var label in Matchers().Matches(stream).Where(label => label.Groups[3].Length > 0))
            labels.TryAdd(label.Groups[1].Value, Regex.Unescape(label.Groups[3].Value));
        var source = ServiceLabels.FirstOrDefault(labels.ContainsKey);
        if (ServiceLabels.Count > 0) labels.TryAdd("service_name", source is null ? "unknown_service" : labels[source]);
        return labels;
    }

    private string Render(IEnumerable<ReceivedEntry> entries)
    {
        var streams = entries.GroupBy(entry => IsCategorized ? entry.Stream : entry.Stream + entry.Metadata)
            .Select(stream => $$"""{"stream":{{StreamOf(stream.First())}},"values":[{{Values(stream)}}]}""");
        var flags = IsCategorized ? "\"encodingFlags\":[\"categorize-labels\"]," : "";
        return $$"""
            {"status":"success","data":{"resultType":"streams",{{flags}}
            "result":[{{string.Join(',', streams)}}],"stats":{} } }
            """;
    }

    private string StreamOf(ReceivedEntry entry)
    {
        var labels = new Dictionary<string, string>(LabelsOf(entry));
        if (!IsCategorized && entry.Metadata.Length > 0)
            foreach (var (name, value) in JsonSerializer.Deserialize<Dictionary<string, string>>(entry.Metadata)!)
                labels[name] = value;
        return JsonSerializer.Serialize(labels);
    }

    private string Values(IEnumerable<ReceivedEntry> entries) => string.Join(',', entries.Select(entry =>
    {
        var timestamp = entry.Timestamp.ToString(CultureInfo.InvariantCulture);
        var metadata = !IsCategorized ? ""
            : entry.Metadata.Length == 0 ? ",{}" : $",{{\"structuredMetadata\":{entry.Metadata}}}";
        return $"[\"{timestamp}\",{JsonSerializer.Serialize(entry.Line)}{metadata}]";
    }));

    [GeneratedRegex(@"([a-zA-Z_][a-zA-Z0-9_]*)(=~|=)""((?:[^""\\]|\\.)*)""")]
    private static partial Regex Matchers();
}

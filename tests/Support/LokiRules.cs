using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Weir.Routing.Foundation.Ports;

namespace Weir.Support;

/// <summary>Decides about pushes as Loki 3.7 does: the same checks in the same order, and one error hides the others.
/// For one tenant. Its rates, out-of-order window and sharding are Loki's defaults. <c>LokiContractTests</c> compares
/// it with the real server.</summary>
public sealed partial class LokiRules(TimeProvider time)
{
    private const long Hour = 3_600_000_000_000;
    private const int ErrorsListedMax = 10;

    private const string AskAdministrator = "contact your Loki administrator to see if the limit can be increased";

    internal static readonly string[] ServiceLabels =
    [
        "service_name", "service", "app", "application", "app_name", "name", "app_kubernetes_io_name", "container",
        "container_name", "k8s_container_name", "component", "workload", "job", "k8s_job_name",
    ];

    private readonly Dictionary<string, (long Highest, ReceivedEntry Last)> _streams = [];
    private readonly LokiStreams _rates = new();
    private readonly LokiChunks _chunks = new();
    private double _used; // of the burst
    private DateTimeOffset _usedAt;

    /// <summary>Set when the process changes, and with it the clock.</summary>
    public TimeProvider Time { get; set; } = time;

    public int LineBytesMax { get; init; } = int.MaxValue;

    /// <summary>Uncompressed, between distributor and ingester.</summary>
    public int RequestBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>Of the request that the distributor receives.</summary>
    public (int Compressed, int Decompressed)? BodyBytesMax { get; init; }

    public int StreamsMax { get; set; } = int.MaxValue;

    /// <summary>Of a stream: the number of labels, and the length of a name and of a value.</summary>
    public (int Count, int Name, int Value)? LabelsMax { get; init; }

    /// <summary>How far an entry may be behind and ahead of the clock.</summary>
    public (TimeSpan Past, TimeSpan Future)? Window { get; init; }

    /// <summary>Bytes of one stream's lines a second, and at once.</summary>
    public (int Rate, int Burst)? StreamLimit { get; init; } = (3 << 20, 15 << 20);

    /// <summary>As with <c>auth_enabled</c>: a push needs one valid tenant id.</summary>
    public bool ChecksTenant { get; init; }

    /// <summary>Bytes of lines a second, and at once.</summary>
    public (int Rate, int Burst)? Limit { get; init; } = (4 << 20, 6 << 20);

    /// <summary>What a gateway adds to a 429.</summary>
    public TimeSpan RetryAfter { get; init; }

    /// <summary>Streams of a policy that is blocked.</summary>
    public Func<string, bool> IsBlocked { get; set; } = _ => false;

    /// <summary>Entries that end a push with a 500 that says nothing of them.</summary>
    public Func<ReceivedEntry, bool> IsFatal { get; set; } = _ => false;

    public string FatalText { get; init; } = "internal error";

    /// <summary>With sharding, the rate limit of a stream rejects whole elements. Without it, single entries.</summary>
    public bool ShardsStreams { get; init; } = true;

    /// <summary>Bytes a second for one shard.</summary>
    public int ShardRate { get; init; } = 1536 * 1024;

    /// <param name="bytes">Of the request, uncompressed.</param>
    /// <param name="store">Called for each entry that is stored.</param>
    /// <param name="compressedBytes">Only <see cref="BodyBytesMax"/> needs it.</param>
    public PushAnswer Take(
        IReadOnlyList<ReceivedEntry> entries, int bytes, Action<ReceivedEntry> store, int compressedBytes = 0)
    {
        if (entries.Count == 0) return Answer(422, "error at least one valid stream is required for ingestion");
        if (ChecksTenant && CheckTenant(entries[0].Tenant) is { } unauthorized) return unauthorized;
        if (CheckSize(compressedBytes, bytes) is { } tooLarge) return tooLarge;
        if (entries.Select(entry => ParseLabels(entry.Stream)).FirstOrDefault(text => text is not null) is { } syntax)
            return Answer(400, $"couldn't parse labels: {syntax}");
        var valid = new List<ReceivedEntry>();
        var errors = new List<string>();
        ReceivedEntry? blocked = null;
        var elements = new List<int>(); // of the valid entries
        var element = 0;
        foreach (var (place, entry) in entries.Index())
        {
            if (entries is DecodedEntries decoded && decoded.ElementStarts.Contains(place)) element++;
            if (CheckLabels(entry.Stream) is { } invalid)
            {
                if (!errors.Contains(invalid)) errors.Add(invalid);
            }
            else if (IsBlocked(entry.Stream)) blocked = entry;
            else if (CheckEntry(entry) is { } error) errors.Add(error);
            else if (BlankNameOf(entry) is { } name)
            {
                return Answer(500, name.Length == 0 ? "label name is empty"
                    : $"normalization for label name \"{name}\" resulted in invalid name \"_\"");
            }
            else if (IsFatal(entry)) return Answer(500, FatalText);
            else
            {
                valid.Add(entry);
                elements.Add(element);
            }
        }

        if (Throttle(valid) is { } throttled) return throttled;
        if (bytes > RequestBytesMax && valid.Count > 0)
        {
            return Answer(500, "rpc error: code = ResourceExhausted desc = grpc: received message larger than max "
                + $"({bytes} vs. {RequestBytesMax})");
        }

        PushAnswer? refusal = null;
        foreach (var same in valid.Index().GroupBy(one => (elements[one.Index], one.Item.Stream), one => one.Item))
        {
            var shards = ShardsStreams ? _rates.Shard([.. same], ShardRate, Time.GetUtcNow())
                : [(same.Key.Stream, [.. same])];
            // The ingester overwrites an error with the result of the next element.
            foreach (var (shard, lines) in shards) refusal = Append(shard, lines, store);
        }

        if (refusal is { } answer) return answer;
        if (errors.Count > 1)
            return Answer(400, string.Join("; ", errors.CountBy(text => text).Select(Grouped)));
        if (errors.Count == 1) return Answer(400, errors[0]);
        return blocked is null ? ScriptedPushClient.Accepted : Answer(260, "ingestion blocked for user "
            + $"'{UserOf(blocked)}' (policy: 'p') until '2099-01-01T00:00:00Z' with status code '260'");
    }

    /// <summary>Whether a query shows a stored entry now. One that is over 2 h 41 min old is hidden until its chunk is
    /// flushed: when the chunk spans two hours, has been idle for 30 minutes, or at <see cref="Flush"/>.</summary>
    public bool IsVisible(ReceivedEntry entry) => _chunks.IsVisible(entry, Time.GetUtcNow());

    /// <summary>Makes all stored entries visible, as <c>POST /flush</c> does. Unlike Loki, the imitation never forgets
    /// a flushed stream, so its out-of-order window stays.</summary>
    public void Flush() => _chunks.Flush();

    private static PushAnswer? CheckTenant(string tenant)
    {
        if (tenant.Length == 0) return Answer(401, "no org id");
        if (tenant.Contains('|', StringComparison.Ordinal)) return Answer(400, "multiple org IDs present");
        if (UnsupportedInTenant().Match(tenant) is { Success: true } found)
            return Answer(400, $"tenant ID '{tenant}' contains unsupported character '{found.Value}'");
        if (tenant.Length > 150) return Answer(400, "tenant ID is too long: max 150 characters");
        return tenant is "." or ".." ? Answer(400, "tenant ID is '.' or '..'") : null;
    }

    private PushAnswer? CheckSize(int compressedBytes, int bytes)
    {
        const string TooLarge = "message size too large than max"; // sic
        if (BodyBytesMax is not var (compressed, decompressed)) return null;
        if (compressedBytes > compressed)
            return Answer(413, $"request body too large: {TooLarge} ({compressedBytes} vs {compressed})");
        return bytes > decompressed ? Answer(400, $"decompressed {TooLarge} ({bytes} vs {decompressed})") : null;
    }

    /// <returns>The error of Loki's parser; null if there is none.</returns>
    private static string? ParseLabels(string stream)
    {
        var parsed = ParsedLabels().Match(stream).Length;
        if (parsed == stream.Length) return null;
        var position = $"1:{parsed + 1}: parse error";
        return stream[parsed] == '=' ? $"1:{parsed + 2}: parse error: invalid UTF-8 rune"
            : $"{position}: unexpected character inside braces: '{stream[parsed]}'";
    }

    private string? CheckLabels(string stream)
    {
        if (LabelsMax is not var (count, nameMax, valueMax)) return null;
        var labels = LabelsOf(stream);
        if (labels.Count - 1 > count) // service_name does not count
            return $"entry for stream '{NameOf(stream)}' has {labels.Count - 1} label names; limit {count}";
        foreach (var (name, value) in labels)
        {
            if (name.Length > nameMax) return $"stream '{NameOf(stream)}' has label name too long: '{name}'";
            if (value.Length > valueMax) return $"stream '{NameOf(stream)}' has label value too long: '{value}'";
        }

        return null;
    }

    private string? CheckEntry(ReceivedEntry entry)
    {
        if (Window is var (past, future))
        {
            var now = Time.GetUtcNow();
            var oldest = (now - past).ToUnixTimeMilliseconds() * 1_000_000;
            var start = $"entry for stream '{NameOf(entry.Stream)}' has timestamp too";
            if (entry.Timestamp < oldest)
                return $"{start} old: {TimeOf(entry.Timestamp)}, oldest acceptable timestamp is: {TimeOf(oldest)}";
            if (entry.Timestamp > (now + future).ToUnixTimeMilliseconds() * 1_000_000)
                return $"{start} new: {TimeOf(entry.Timestamp)}";
        }

        return entry.Line.Length <= LineBytesMax ? null : $"max entry size '{LineBytesMax}' bytes exceeded for stream "
            + $"'{NameOf(entry.Stream)}' while adding an entry with length '{entry.Line.Length}' bytes";
    }

    private PushAnswer? Throttle(List<ReceivedEntry> entries)
    {
        if (Limit is not var (rate, burst)) return null;
        var (bytes, now) = (entries.Sum(entry => entry.Line.Length), Time.GetUtcNow());
        (_used, _usedAt) = (Math.Max(_used - rate * (now - _usedAt).TotalSeconds, 0), now);
        if (_used + bytes <= burst)
        {
            _used += bytes;
            return null;
        }

        return new PushAnswer(PushOutcome.Answered, 429, RetryAfter,
            $"ingestion rate limit exceeded for user {UserOf(entries[0])} (limit: {rate} bytes/sec) while attempting "
            + $"to ingest '{entries.Count}' lines totaling '{bytes}' bytes, reduce log volume or {AskAdministrator}\n");
    }

    private PushAnswer? Append(string stream, ReceivedEntry[] entries, Action<ReceivedEntry> store)
    {
        var user = UserOf(entries[0]);
        if (!_streams.ContainsKey(stream) && _streams.Count >= StreamsMax)
        {
            return Answer(429, $"maximum active stream limit exceeded when trying to create stream {NameOf(stream)}, "
                + "reduce the number of active streams (reduce labels or reduce label values), or "
                + $"{AskAdministrator}, user: '{user}'");
        }

        var ignored = new List<string>();
        var status = 400;
        var cutoff = _streams.GetValueOrDefault(stream).Highest - Hour;
        bool IsLimited(int bytes) =>
            StreamLimit is { } limit && !_rates.TryTake(stream, bytes, limit, Time.GetUtcNow());
        var isLimited = ShardsStreams
            && IsLimited(entries.Where(entry => entry.Timestamp >= cutoff).Sum(entry => entry.Line.Length));
        foreach (var entry in entries)
        {
            var (highest, last) = _streams.GetValueOrDefault(stream);
            if (entry == last) continue;
            var start = $"entry with timestamp {GoTimeOf(entry.Timestamp)} ignored";
            if (ShardsStreams ? isLimited : IsLimited(entry.Line.Length))
            {
                var rate = StreamLimit!.Value.Rate;
                status = 429;
                ignored.Add($"{start}, reason: 'Per stream rate limit exceeded (limit: {rate}B/sec) while attempting "
                    + $"to ingest for stream '{NameOf(stream)}' totaling {entry.Line.Length}B, consider splitting a "
                    + $"stream via additional labels or {AskAdministrator}',\n");
            }
            else if (entry.Timestamp < highest - Hour)
            {
                status = 400;
                ignored.Add($"{start}, reason: 'entry too far behind, entry timestamp is: {TimeOf(entry.Timestamp)}, "
                    + $"oldest acceptable timestamp is: {TimeOf(highest - Hour)}',\n");
            }
            else
            {
                _streams[stream] = (Math.Max(highest, entry.Timestamp), entry);
                _chunks.Add(stream, entry, Time.GetUtcNow());
                store(entry);
            }
        }

        return ignored.Count == 0 ? null : Answer(status, string.Concat(ignored.Take(ErrorsListedMax))
            + $"user '{user}', total ignored: {ignored.Count} out of {entries.Length} for stream: {NameOf(stream)}");
    }

    private static string Grouped(KeyValuePair<string, int> group) => $"{group.Value} errors like: {group.Key}";

    private static string? BlankNameOf(ReceivedEntry entry) => entry.Metadata.Length == 0 ? null
        : JsonSerializer.Deserialize<Dictionary<string, string>>(entry.Metadata)!.Keys
            .FirstOrDefault(name => !name.Any(char.IsAsciiLetterOrDigit));

    /// <summary>With the label that Loki adds before it checks anything.</summary>
    private static SortedDictionary<string, string> LabelsOf(string stream)
    {
        var labels = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (Match label in LabelPair().Matches(stream)) labels[label.Groups[1].Value] = label.Groups[2].Value;
        labels["service_name"] = Array.Find(ServiceLabels, labels.ContainsKey) is { } name
            ? labels[name] : "unknown_service";
        return labels;
    }

    private static string NameOf(string stream) =>
        $"{{{string.Join(", ", LabelsOf(stream).Select(label => $"{label.Key}=\"{label.Value}\""))}}}";

    private static string UserOf(ReceivedEntry entry) => entry.Tenant.Length > 0 ? entry.Tenant : "fake";

    private static string TimeOf(long timestamp, string format = "yyyy-MM-ddTHH:mm:ssZ") =>
        DateTimeOffset.FromUnixTimeSeconds(timestamp / 1_000_000_000).ToString(format, CultureInfo.InvariantCulture);

    private static string GoTimeOf(long timestamp) => TimeOf(timestamp, "yyyy-MM-dd HH:mm:ss")
        + $".{timestamp % 1_000_000_000:d9}".TrimEnd('0').TrimEnd('.') + " +0000 UTC";

    private static PushAnswer Answer(int status, string text) => ScriptedPushClient.Status(status, $"{text}\n");

    [GeneratedRegex(@"(\w+)=""((?:[^""\\]|\\.)*)""")]
    private static partial Regex LabelPair();

    [GeneratedRegex(@"^\{?([a-zA-Z_][a-zA-Z0-9_]*=""([^""\\\uFFFD]|\\.)*""(, ?)?)*(\}|[a-zA-Z_][a-zA-Z0-9_]*)?")]
    private static partial Regex ParsedLabels();

    [GeneratedRegex(@"[^a-zA-Z0-9!_.*'()-]")]
    private static partial Regex UnsupportedInTenant();
}

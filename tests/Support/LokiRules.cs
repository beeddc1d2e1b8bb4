using System.Globalization;
using System.Text.Json;
using Weir.Routing.Foundation.Ports;

namespace Weir.Support;

/// <summary>Decides about pushes as Loki 3.7 does: the same checks in the same order, and one error hides the others.
/// For one tenant. Without settings it takes nearly everything.</summary>
public sealed class LokiRules(TimeProvider time)
{
    private const long Hour = 3_600_000_000_000;
    private const int ErrorsListedMax = 10;

    private readonly Dictionary<string, (long Highest, ReceivedEntry Last)> _streams = [];
    private double _used; // of the burst
    private DateTimeOffset _usedAt;

    /// <summary>Set when the process changes, and with it the clock.</summary>
    public TimeProvider Time { get; set; } = time;

    public int LineBytesMax { get; init; } = int.MaxValue;

    /// <summary>Uncompressed, between distributor and ingester.</summary>
    public int RequestBytesMax { get; init; } = 4 * 1024 * 1024;

    public int StreamsMax { get; init; } = int.MaxValue;

    /// <summary>Bytes of lines a second, and at once.</summary>
    public (int Rate, int Burst)? Limit { get; init; }

    /// <summary>What a gateway adds to a 429.</summary>
    public TimeSpan RetryAfter { get; init; }

    /// <summary>Streams of a policy that is blocked.</summary>
    public Func<string, bool> IsBlocked { get; init; } = _ => false;

    /// <summary>Entries that end a push with a 500 that says nothing of them.</summary>
    public Func<ReceivedEntry, bool> IsFatal { get; set; } = _ => false;

    public string FatalText { get; init; } = "internal error";

    /// <summary>As a real ingester: the error of a stream is lost when another stream follows it.</summary>
    public bool TellsOfLastStreamOnly { get; init; }

    /// <param name="bytes">Of the request, uncompressed.</param>
    /// <param name="store">Called for each entry that is stored.</param>
    public PushAnswer Take(IReadOnlyList<ReceivedEntry> entries, int bytes, Action<ReceivedEntry> store)
    {
        var valid = new List<ReceivedEntry>();
        var errors = new List<string>();
        var isBlocked = false;
        foreach (var entry in entries)
        {
            if (IsBlocked(entry.Stream)) isBlocked = true;
            else if (entry.Line.Length > LineBytesMax)
            {
                errors.Add($"max entry size '{LineBytesMax}' bytes exceeded for stream '{NameOf(entry.Stream)}' while "
                    + $"adding an entry with length '{entry.Line.Length}' bytes");
            }
            else if (BlankNameOf(entry) is { } name)
                return Answer(500, $"normalization for label name \"{name}\" resulted in invalid name \"_\"");
            else if (IsFatal(entry)) return Answer(500, FatalText);
            else valid.Add(entry);
        }

        if (Throttle(valid) is { } throttled) return throttled;
        if (bytes > RequestBytesMax && valid.Count > 0)
        {
            return Answer(500, "rpc error: code = ResourceExhausted desc = grpc: received message larger than max "
                + $"({bytes} vs. {RequestBytesMax})");
        }

        PushAnswer? refusal = null;
        foreach (var stream in valid.GroupBy(entry => entry.Stream))
            refusal = Append(stream.Key, [.. stream], store) ?? (TellsOfLastStreamOnly ? null : refusal);
        if (refusal is { } answer) return answer;
        if (errors.Count > 1)
            return Answer(400, string.Join("; ", errors.CountBy(text => text).Select(Grouped)));
        if (errors.Count == 1) return Answer(400, errors[0]);
        return isBlocked
            ? Answer(260, "ingestion blocked for user 'fake' (policy: 'p') until '2099-01-01T00:00:00Z'")
            : ScriptedPushClient.Accepted;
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
            $"ingestion rate limit exceeded for user fake (limit: {rate} bytes/sec) while attempting to ingest "
            + $"'{entries.Count}' lines totaling '{bytes}' bytes, reduce log volume");
    }

    private PushAnswer? Append(string stream, ReceivedEntry[] entries, Action<ReceivedEntry> store)
    {
        if (!_streams.ContainsKey(stream) && _streams.Count >= StreamsMax)
        {
            return Answer(429, $"maximum active stream limit exceeded when trying to create stream {NameOf(stream)}, "
                + "reduce the number of active streams (reduce labels or reduce label values), user: 'fake'");
        }

        var ignored = new List<string>();
        foreach (var entry in entries)
        {
            var (highest, last) = _streams.GetValueOrDefault(stream);
            if (entry == last) continue;
            if (entry.Timestamp < highest - Hour)
            {
                ignored.Add($"entry with timestamp {TimeOf(entry.Timestamp)} ignored, reason: 'entry too far behind, "
                    + $"entry timestamp is: {TimeOf(entry.Timestamp)}, oldest acceptable timestamp is: "
                    + $"{TimeOf(highest - Hour)}',\n");
                continue;
            }

            _streams[stream] = (Math.Max(highest, entry.Timestamp), entry);
            store(entry);
        }

        return ignored.Count == 0 ? null : Answer(400, string.Concat(ignored.Take(ErrorsListedMax))
            + $"user 'fake', total ignored: {ignored.Count} out of {entries.Length} for stream: {NameOf(stream)}\n");
    }

    private static string Grouped(KeyValuePair<string, int> group) => $"{group.Value} errors like: {group.Key}";

    private static string? BlankNameOf(ReceivedEntry entry) => entry.Metadata.Length == 0 ? null
        : JsonSerializer.Deserialize<Dictionary<string, string>>(entry.Metadata)!.Keys
            .FirstOrDefault(name => !name.Any(char.IsAsciiLetterOrDigit));

    /// <summary>With the label that Loki adds before it checks anything.</summary>
    private static string NameOf(string stream) => $"{stream[..^1]}, service_name=\"unknown_service\"}}";

    private static string TimeOf(long timestamp) => DateTimeOffset.FromUnixTimeSeconds(timestamp / 1_000_000_000)
        .ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    private static PushAnswer Answer(int status, string text) => ScriptedPushClient.Status(status, text);
}

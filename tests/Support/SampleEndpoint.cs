using System.Globalization;
using System.Text;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Snappy;
using Weir.Routing.Foundation.Ports;

namespace Weir.Support;

/// <summary>Takes remote write as Prometheus 2.42 does: all of a request or nothing of it, and of each series only
/// samples that are newer than the last, or the last itself. Or as Mimir does.</summary>
/// <param name="next">The status of the next push, asked each time. What is no 204 stores nothing; but 0: it stores,
/// and the answer is lost.</param>
public sealed class SampleEndpoint(Func<int> next) : IPushClient
{
    public const string OutOfOrder = "out of order sample";

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (long Timestamp, double Value)> _last = [];
    private readonly List<string> _stored = [];

    /// <param name="answers">Statuses of the first pushes; then 204.</param>
    public SampleEndpoint(params int[] answers)
        : this(Play(answers))
    {
    }

    /// <summary>Awaited before each answer.</summary>
    public Func<CancellationToken, Task> Answering { get; set; } = _ => Task.CompletedTask;

    /// <summary>It keeps the valid samples of a request, and names the first one that it refuses.</summary>
    public bool IsMimir { get; init; }

    /// <summary>Older samples are refused, also those that it has.</summary>
    public long Oldest { get; set; } = long.MinValue;

    /// <summary>Mimir's distributor drops all samples of a series if one of them is older.</summary>
    public long GraceStart { get; init; } = long.MinValue;

    /// <summary>Newer samples are refused, as by Prometheus 3.</summary>
    public long Newest { get; init; } = long.MaxValue;

    /// <summary>Where its <c>out_of_order_time_window</c> begins; null if it has none.</summary>
    public long? WindowStart { get; set; }

    /// <summary>Series whose labels break a limit.</summary>
    public Func<string, bool> IsInvalid { get; init; } = _ => false;

    /// <summary>Series whose ingester fails now. The others are stored, and Mimir reports a rejection first.</summary>
    public Func<string, bool> IsFailing { get; set; } = _ => false;

    public int SeriesMax { get; init; } = int.MaxValue;

    /// <summary>Stands before it, and may answer without it.</summary>
    public Func<Func<PushAnswer>, PushAnswer> Gateway { get; init; } = forward => forward();

    /// <summary>What pushes said of earlier attempts.</summary>
    public List<int> Attempts { get; } = [];

    /// <summary>Each sample once, as <c>up{job="a"} 1 1000</c>.</summary>
    public IReadOnlyList<string> Stored
    {
        get
        {
            lock (_gate) return [.. _stored];
        }
    }

    /// <summary>Type, name and help of metrics, as they came: <c>2 up Whether it is.</c></summary>
    public List<string> Metadata { get; } = [];

    /// <summary>Samples in each push, in order.</summary>
    public List<int> Pushes { get; } = [];

    public async ValueTask<PushAnswer> PushAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null)
    {
        var block = body.SelectMany(piece => piece.ToArray()).ToArray();
        Metadata.AddRange(MetadataOf(block));
        var answer = Gateway(() => Take(Decode(block)));
        await Answering(cancel);
        return answer;
    }

    public ValueTask<PushAnswer> PushAgainAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, int attempts, CancellationToken cancel,
        Func<bool>? mayLeave = null)
    {
        lock (_gate) Attempts.Add(attempts);
        return PushAsync(body, tenant, cancel, mayLeave);
    }

    public void Dispose()
    {
        // Nothing is held.
    }

    /// <summary>The samples of a Snappy block of a write request.</summary>
    public static IReadOnlyList<(string Series, long Timestamp, double Value)> Decode(ReadOnlySpan<byte> block)
    {
        var request = Decompress(block);
        var samples = new List<(string, long, double)>();
        var series = "";
        var reader = new WriteRequestReader(request);
        while (true)
        {
            switch (reader.Read())
            {
                case WriteToken.Series: series = SeriesText.Of(reader.Labels); break;
                case WriteToken.Sample: samples.Add((series, reader.Timestamp, reader.Value)); break;
                case WriteToken.Fault: throw new InvalidDataException(reader.Fault);
                case WriteToken.End: return samples;
            }
        }
    }

    /// <summary>What a Snappy block of a write request says of metrics, as <see cref="Metadata"/> has them.</summary>
    public static IReadOnlyList<string> MetadataOf(ReadOnlySpan<byte> block)
    {
        var found = new List<string>();
        var fields = new FieldReader(Decompress(block));
        while (fields.TryRead())
        {
            if (fields.Field != 3) continue;
            var (type, name, help) = (0UL, "", "");
            var parts = new FieldReader(fields.Bytes);
            while (parts.TryRead())
            {
                if (parts.Field == 1) type = parts.Number;
                else if (parts.Field == 2) name = Encoding.UTF8.GetString(parts.Bytes);
                else if (parts.Field == 4) help = Encoding.UTF8.GetString(parts.Bytes);
            }

            found.Add($"{type} {name} {help}");
        }

        return found;
    }

    private static byte[] Decompress(ReadOnlySpan<byte> block)
    {
        if (!SnappyDecoder.TryGetUncompressedLength(block, out var length))
            throw new InvalidDataException("no Snappy block");
        var request = new byte[length];
        return SnappyDecoder.TryDecompress(block, request, out _)
            ? request : throw new InvalidDataException("a broken block");
    }

    private static Func<int> Play(int[] answers)
    {
        var left = new Queue<int>(answers);
        return () => left.TryDequeue(out var status) ? status : 204;
    }

    private PushAnswer Take(IReadOnlyList<(string Series, long Timestamp, double Value)> samples)
    {
        lock (_gate)
        {
            Pushes.Add(samples.Count);
            var status = next();
            if (status == 400 && samples.Count == 0) status = 204; // there is nothing to reject
            if (status is not (0 or 204)) return new(PushOutcome.Answered, status, TimeSpan.Zero, "scripted");
            var reachable = samples.Where(sample => !IsFailing(sample.Series)).ToList();
            var ancient = reachable.FindAll(sample => sample.Timestamp < GraceStart);
            var refusal = Store(reachable.FindAll(sample => !ancient.Exists(old => old.Series == sample.Series)));
            if (ancient.Count > 0)
                refusal ??= $"timestamp: {ancient[0].Timestamp} series: 'up' (err-mimir-too-far-in-past)";
            if (reachable.Count < samples.Count && !(IsMimir && refusal is not null))
                return new(PushOutcome.Answered, 500, TimeSpan.Zero, "write failed");
            return status == 0 ? new(PushOutcome.Unknown, 0, TimeSpan.Zero, "the connection broke")
                : new(PushOutcome.Answered, refusal is null ? 204 : 400, TimeSpan.Zero, refusal ?? "");
        }
    }

    /// <returns>The first refusal.</returns>
    private string? Store(List<(string Series, long Timestamp, double Value)> samples)
    {
        // Both compare with what was committed before the request.
        var known = _last.Keys.ToHashSet();
        var refusals = samples.Select(sample => Check(sample.Series, sample.Timestamp, sample.Value, known)).ToList();
        var first = refusals.Find(refusal => refusal is not null);
        if (first is not null && !IsMimir) return first;
        foreach (var ((series, timestamp, value), refusal) in samples.Zip(refusals))
        {
            if (refusal is not null) continue;
            if (!_last.TryGetValue(series, out var last) || timestamp > last.Timestamp)
                _last[series] = (timestamp, value);
            else if (timestamp == last.Timestamp || !(timestamp >= WindowStart)) continue; // dropped without an error
            _stored.Add(string.Create(CultureInfo.InvariantCulture, $"{series} {value} {timestamp}"));
        }

        return first;
    }

    private string? Check(string series, long timestamp, double value, HashSet<string> known)
    {
        if (IsInvalid(series))
        {
            return !IsMimir ? "invalid labels" : "received a series whose label value length exceeds the limit, "
                + $"label: 'l', value: 'v' (truncated) series: '{NameOf(series)}' (err-mimir-label-value-too-long)";
        }

        if (!known.Contains(series) && known.Count >= SeriesMax)
            return $"per-user series limit of {SeriesMax} exceeded (err-mimir-max-series-per-user)";
        known.Add(series);
        if (timestamp > Newest) return "out of bounds: timestamp is too far in the future";
        var refusal = CheckOrder(series, timestamp, value);
        if (refusal is null || WindowStart is null) return refusal;
        return timestamp >= WindowStart ? null : "too old sample";
    }

    private string? CheckOrder(string series, long timestamp, double value)
    {
        if (timestamp < Oldest) return IsMimir ? Refusal("sample-timestamp-too-old", series) : "out of bounds";
        if (!_last.TryGetValue(series, out var last) || timestamp > last.Timestamp) return null;
        if (timestamp == last.Timestamp && value.Equals(last.Value)) return null;
        return IsMimir ? Refusal("sample-out-of-order", series) : OutOfOrder;
    }

    private static string Refusal(string kind, string series) =>
        $"the sample has been rejected (err-mimir-{kind}). The affected sample is from series {NameOf(series)}";

    /// <summary>Older versions write the name among the labels.</summary>
    private static string NameOf(string series) =>
        series.Contains('{', StringComparison.Ordinal) ? series : $"{{__name__=\"{series}\"}}";
}

using System.Runtime.InteropServices;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>A number of lines, and how many of them have the level error or above.</summary>
internal readonly record struct LineTally(long Lines, long Errors)
{
    public static LineTally operator +(LineTally one, LineTally other) =>
        new(one.Lines + other.Lines, one.Errors + other.Errors);
}

internal sealed class CountedService(ServiceIdentity service)
{
    public ServiceIdentity Service => service;

    public long Lines { get; set; }
}

/// <summary>Counts lines by level and bucket of time, and by label. Not thread-safe.</summary>
/// <param name="from">Where the first bucket begins, ns since the epoch.</param>
/// <param name="step">The length of a bucket, ns.</param>
internal sealed class LineCounts(long from, long step, int buckets)
{
    /// <summary>The limit on distinct label values that are counted. Further ones are omitted.</summary>
    private const int ValuesMax = 50_000;

    private readonly long[] _counts = new long[LineLevels.Count * buckets];
    private readonly Dictionary<Label, LineTally> _labels = [];
    private readonly Dictionary<string, long> _hosts = new(StringComparer.Ordinal);
    private readonly Dictionary<(LabelSet Stream, ulong Pod), CountedService> _services = [];
    private CountedService? _service;
    private ulong _pod;
    private LabelSet? _stream;
    private LineTally _ofStream;

    /// <summary>For each bucket, the number of lines without a level that continue an error.</summary>
    public long[] TraceLines { get; } = new long[buckets];

    /// <summary>The counts for each label of the counted lines.</summary>
    public IReadOnlyDictionary<Label, LineTally> Labels
    {
        get
        {
            EndStream();
            return _labels;
        }
    }

    /// <summary>The counted lines by <see cref="StreamOrigin.GetHost"/>.</summary>
    public IReadOnlyDictionary<string, long> GetHosts()
    {
        EndStream();
        return _hosts;
    }

    /// <summary>The counted lines by service, with a value for each of its streams and pods.</summary>
    public IEnumerable<CountedService> Services => _services.Values;

    /// <summary>Returns the bucket of a timestamp. Lines in the same bucket can be added together.</summary>
    public int BucketOf(long timestamp) => (int)Math.Clamp((timestamp - from) / step, 0, buckets - 1);

    /// <summary>Returns the line counts of a level, by bucket.</summary>
    public Span<long> Of(LineLevel level) => _counts.AsSpan((int)level * buckets, buckets);

    /// <param name="stream">The lines' stream, including its <see cref="ServiceName"/>.</param>
    /// <param name="pod">The pod from the structured metadata.</param>
    public void Add(LabelSet stream, LineLevel level, long timestamp, long lines = 1, ReadOnlySpan<byte> pod = default)
    {
        var podHash = pod.IsEmpty ? 0 : TableHash.Of(pod, 0);
        if (!ReferenceEquals(stream, _stream) || podHash != _pod) _service = GetOrAddService(stream, pod, podHash);
        _pod = podHash;
        _service?.Lines += lines;
        if (!ReferenceEquals(stream, _stream)) EndStream();
        _stream = stream;
        _ofStream += new LineTally(lines, level >= LineLevel.Error ? lines : 0);
        Of(level)[BucketOf(timestamp)] += lines;
    }

    public void Add(Label label, LineTally tally)
    {
        if (_labels.Count < ValuesMax || _labels.ContainsKey(label))
            CollectionsMarshal.GetValueRefOrAddDefault(_labels, label, out _) += tally;
    }

    private CountedService? GetOrAddService(LabelSet stream, ReadOnlySpan<byte> pod, ulong podHash)
    {
        if (_services.TryGetValue((stream, podHash), out var known) || _services.Count >= ValuesMax) return known;
        var podName = stream.TryGet(PodLabels.Pod, out var labelled) ? labelled : Encoding.UTF8.GetString(pod);
        return _services[(stream, podHash)] = new CountedService(ServiceIdentity.Read(stream, podName));
    }

    private void EndStream()
    {
        if (_stream is null) return;
        foreach (var label in _stream.Labels) Add(label, _ofStream);
        if (StreamOrigin.GetHost(_stream) is [_, ..] host && (_hosts.Count < ValuesMax || _hosts.ContainsKey(host)))
            CollectionsMarshal.GetValueRefOrAddDefault(_hosts, host, out _) += _ofStream.Lines;
        (_stream, _ofStream) = (null, default);
    }
}

using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Loki;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Delivery.Counting;

/// <summary>The lines of one batch that share a counter, tenant, group and bucket.</summary>
internal sealed class BucketTally(LineCounter counter, string tenant, string group, long bucket, string example)
{
    private LabelSet? _lastStream;

    public LineCounter Counter => counter;

    public string Tenant => tenant;

    public string Group => group;

    public long Bucket => bucket;

    public string Example => example;

    public long Lines { get; private set; }

    public double Value { get; private set; }

    /// <summary>The first distinct streams of these lines; null unless the counter reports its streams.</summary>
    public List<LabelSet>? Streams { get; } = counter.Spec.NamesStreams ? [] : null;

    public void Add(double value, LabelSet stream)
    {
        Value = Lines++ == 0 ? value : counter.Combine(Value, value);
        if (Streams is null || ReferenceEquals(stream, _lastStream)) return;
        _lastStream = stream;
        if (Streams.Count < CountLimits.StreamsMax && !Streams.Contains(stream)) Streams.Add(stream);
    }
}

/// <summary>Matches the lines of a batch against all counters. For one thread at a time.</summary>
/// <remarks>Apart from the first line of a stream or tally, a line allocates only if it reaches a stage of LogQL that
/// needs strings, or is grouped with <c>without</c>, by its metadata or by <c>detected_level</c>.</remarks>
internal sealed class BatchCounter(
    LineCounter[] counters, KeywordSet?[] keywords, KeywordIndex index, StreamLevels levels)
{
    /// <summary>The most pairs of a stream and a counter whose selection result is cached.</summary>
    private const int SelectionsMax = 200_000;

    /// <summary>The suffix for metadata that has the same name as a label of its stream, as in Loki.</summary>
    private const string Extracted = "_extracted";

    private readonly FilterMatcher[] _matchers = [.. counters.Select(counter =>
        new FilterMatcher(counter.Filter, counter.Spec.IsWithout ? null : counter.Spec.By))];

    private readonly RecentGroups?[] _groups = new RecentGroups?[counters.Length];
    private readonly BucketTally?[] _latest = new BucketTally?[counters.Length];
    private readonly Dictionary<(int Counter, string Tenant, string Group, long Bucket), BucketTally> _tallies = [];
    private readonly LabelSetCache<StreamPlan> _plans = new(Math.Clamp(SelectionsMax / counters.Length, 100, 10_000));
    private readonly List<int> _found = [];
    private readonly ExampleLines _examples = new();

    /// <summary>The condition under which a counter has to test a stream's line.</summary>
    private enum Trigger : byte { Never, Always, Keyword, KeywordOrEscape }

    /// <summary>Whether the lines are replayed instead of just read. This affects rules in the short form (a filter, a
    /// count and a window), which normally count a line at the time of reading. In a replay, they choose the time
    /// bucket by the line's timestamp. Otherwise they use bucket 0, which the caller replaces with the time of
    /// reading.</summary>
    public bool IsReplay { get; init; }

    /// <param name="targetOf">The target of each entry; -1 if the entry is dropped.</param>
    /// <param name="tenants">The tenant of each target.</param>
    /// <returns>The tallies of the batch. The collection is valid until the next call.</returns>
    public IReadOnlyCollection<BucketTally> Count(
        LogBatch batch, string destination, ReadOnlySpan<int> targetOf, string[] tenants)
    {
        _tallies.Clear();
        Array.Clear(_latest);
        var hasLookalikes = KeywordSet.HasLookalikes(batch.Bytes);
        for (var i = 0; i < batch.Count; i++)
        {
            if (targetOf[i] < 0) continue;
            ref var entry = ref batch[i];
            var plan = _plans.Find(entry.Labels) ?? _plans.Add(entry.Labels, CreatePlan(entry.Labels));
            var tenant = tenants[targetOf[i]];
            if (plan.NeedsLevels)
            {
                plan.Follower = levels.Find(plan.Follower, destination, tenant, entry.Labels);
                plan.Level = plan.Follower.Next(batch, entry);
            }

            foreach (var counter in hasLookalikes ? plan.Selected : plan.Always)
                Test(counter, plan, batch, i, targetOf, tenant);
            if (hasLookalikes || plan.Always.Length == plan.Selected.Length) continue;

            _found.Clear();
            if (plan.OnEscape.Length > 0 && PlainText.MayDiffer(batch.Line(entry))) _found.AddRange(plan.OnEscape);
            index.Find(batch.Line(entry), _found);
            if (plan.OnEscape.Length > 0) index.Find(batch.Metadata(entry), _found);
            foreach (var counter in _found)
                if (plan.Triggers[counter] >= Trigger.Keyword) Test(counter, plan, batch, i, targetOf, tenant);
        }

        return _tallies.Values;
    }

    private void Test(int number, StreamPlan plan, LogBatch batch, int at, ReadOnlySpan<int> targetOf, string tenant)
    {
        ref var entry = ref batch[at];
        var (counter, matcher) = (counters[number], _matchers[number]);
        // Skip lines of other tenants. A line without a tenant passes, because in a fleet the writers choose it.
        if (counter.Spec.Tenants.Count > 0 && tenant.Length > 0 && !counter.Spec.Tenants.Contains(tenant)) return;
        var line = batch.Line(entry);
        matcher.Timestamp = entry.Timestamp;
        matcher.Level = plan.Level;
        if (!matcher.IsMatch(entry.Labels, batch.Metadata(entry), line)) return;
        var value = counter.IsUnwrapped ? matcher.Number : counter.CountsBytes ? matcher.TextOf(line).Length : 1;
        if (!double.IsFinite(value)) return;

        var group = GetGroup(number, plan, batch, entry);
        var bucket = counter.IsByArrival && !IsReplay
            ? 0 : counter.GetBucket(entry.Timestamp / UnixNanoseconds.PerMillisecond);
        ref var tally = ref _latest[number];
        if ((tally?.Bucket != bucket || tally.Group != group || tally.Tenant != tenant)
            && !_tallies.TryGetValue((number, tenant, group, bucket), out tally))
        {
            var example = counter.Spec.KeepsExample ? _examples.Create(batch, at, targetOf, matcher.TextOf(line)) : "";
            _tallies[(number, tenant, group, bucket)] = tally = new(counter, tenant, group, bucket, example);
        }

        tally.Add(value, entry.Labels);
    }

    private string GetGroup(int number, StreamPlan plan, LogBatch batch, in Entry entry)
    {
        var (counter, matcher) = (counters[number], _matchers[number]);
        if (counter.Spec is { IsWithout: false, By.Count: 0 }) return "";
        if (matcher.Pipeline is { } pipeline) return (_groups[number] ??= new(counter.Spec)).GetKey(pipeline);
        if (!counter.Filter.DetectsLevel && !IsGroupedBy(batch.Metadata(entry), counter.Spec))
            return plan.Groups[number] ??= GroupKey.Create(CollectLabels(entry.Labels, []), counter.Spec);
        var labels = CollectLabels(entry.Labels, batch.Metadata(entry));
        if (counter.Filter.DetectsLevel)
            labels[LineLevels.Detected] = LineLevels.NameOf(matcher.LevelOf(batch.Metadata(entry), batch.Line(entry)));
        return GroupKey.Create(labels, counter.Spec);
    }

    /// <summary>Whether the counter may group by a name in this metadata. It compares only the length and the first
    /// letter, because names are normalized: <c>trace.id</c> becomes <c>trace_id</c>.</summary>
    private static bool IsGroupedBy(ReadOnlySpan<byte> metadata, CounterSpec spec)
    {
        for (var pairs = new MetadataReader(metadata); pairs.Read();)
        {
            if (spec.IsWithout) return true;
            for (var i = 0; i < spec.By.Count; i++)
            {
                var name = spec.By[i];
                var length = name.Length - (name.EndsWith(Extracted, StringComparison.Ordinal) ? Extracted.Length : 0);
                var hasLength = pairs.Name.Length == length || pairs.Name.Length == name.Length;
                if (hasLength && pairs.Name is [var first, ..] && first == name[0]) return true;
            }
        }

        return false;
    }

    private static Dictionary<string, string> CollectLabels(LabelSet stream, ReadOnlySpan<byte> metadata)
    {
        var labels = new Dictionary<string, string> { [ServiceName.Name] = ServiceName.Of(stream) };
        foreach (var (name, value) in stream.Labels) labels[name] = value;
        for (var pairs = new MetadataReader(metadata); pairs.Read();)
        {
            var name = LineFields.NameOf(Encoding.UTF8.GetString(pairs.Name));
            labels.TryAdd(LogPipeline.NameMetadata(stream, name), Encoding.UTF8.GetString(pairs.Value));
        }

        return labels;
    }

    private StreamPlan CreatePlan(LabelSet stream)
    {
        Trigger[] triggers = [.. counters.Select((counter, number) =>
            !counter.Filter.Selects(stream) ? Trigger.Never
            : keywords[number] is not { } words || !words.AppliesTo(stream) ? Trigger.Always
            : words.MayBeEscaped ? Trigger.KeywordOrEscape : Trigger.Keyword)];
        // A level in the stream's labels overrides any level in the text.
        var needsLevels = LineLevels.OfStream(stream) is null && counters.Where((counter, number) =>
            triggers[number] != Trigger.Never
            && (counter.Filter.DetectsLevel || counter.Filter.Levels != LogFilter.AllLevels)).Any();
        return new StreamPlan(triggers, needsLevels);
    }

    /// <summary>The results that depend only on a stream's labels.</summary>
    private sealed record StreamPlan(Trigger[] Triggers, bool NeedsLevels)
    {
        public StreamLevels.Follower? Follower { get; set; }

        /// <summary>The level of the stream's current line; null unless <see cref="NeedsLevels"/>.</summary>
        public LineLevel? Level { get; set; }

        public int[] Selected { get; } = List(Triggers, trigger => trigger != Trigger.Never);

        public int[] Always { get; } = List(Triggers, trigger => trigger == Trigger.Always);

        public int[] OnEscape { get; } = List(Triggers, trigger => trigger == Trigger.KeywordOrEscape);

        public string?[] Groups { get; } = new string?[Triggers.Length];

        private static int[] List(Trigger[] triggers, Func<Trigger, bool> isWanted) =>
            [.. Enumerable.Range(0, triggers.Length).Where(number => isWanted(triggers[number]))];
    }
}

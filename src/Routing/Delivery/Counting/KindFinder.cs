using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Counting;

/// <summary>When a batch was read.</summary>
/// <param name="WallMs">Milliseconds since the Unix epoch.</param>
/// <param name="MonotonicMs">The monotonic clock, which measures how long a source has been silent.</param>
internal readonly record struct ReadTime(long WallMs, long MonotonicMs)
{
    public long Period => WallMs / CountLimits.KindPeriodMs;
}

/// <summary>Joins lines into entries as a search does, and finds the kind of error of each entry that matches a rule
/// with <c>new = true</c>. For one thread at a time.</summary>
/// <remarks>Once a source is known, this class allocates only for the first entry of a kind in each
/// <see cref="CountLimits.KindPeriodMs"/>, and for entries of more than a kilobyte.</remarks>
internal sealed class KindFinder(LineCounter[] counters, OpenEntries entries)
{
    private const int PlansMax = 10_000;
    private const long SilenceMs = EntryReader.PauseMax / UnixNanoseconds.PerMillisecond;

    private readonly FilterMatcher[] _matchers = [.. counters.Select(counter => new FilterMatcher(counter.Filter))];
    private readonly LogFilter[] _scopes = [.. counters.Select(counter => GetScope(counter.Filter))];
    private readonly LabelSetCache<StreamPlan> _plans = new(PlansMax);

    /// <summary>The sightings found so far. The caller reads and then clears the list.</summary>
    public List<KindSighting> Found { get; } = [];

    /// <inheritdoc cref="BatchCounter.Count" path="/param"/>
    /// <returns>True if an entry now waits for <see cref="EndSilent"/>, and none did before.</returns>
    public bool Read(
        LogBatch batch, string component, string destination, ReadOnlySpan<int> targetOf, string[] tenants,
        ReadTime now)
    {
        if (entries.TryBeginMinute(now.MonotonicMs / TimeSpan.MillisecondsPerMinute) || entries.IsFull) Sweep(now);
        var isAwaited = false;
        OpenEntry? open = null;
        var target = -1;
        try
        {
            for (var i = 0; i < batch.Count; i++)
            {
                if (targetOf[i] < 0) continue;
                ref var entry = ref batch[i];
                var plan = GetPlan(entry.Labels);
                if (plan.Covering.Length == 0) continue;
                var metadata = batch.Metadata(entry);
                var source = metadata.IsEmpty ? plan.Key : plan.Key + EntrySource.GetKey(metadata);
                if (open is null || open.Origin.Source != source || targetOf[i] != target)
                {
                    isAwaited |= Leave(ref open);
                    target = targetOf[i];
                    var origin = new JoinedSource(destination, tenants[target], source);
                    open = plan.Last = entries.Enter(plan.Last, origin, plan.Service);
                    open.Component = component;
                    open.LastLineMs = now.MonotonicMs;
                    NoteService(open, plan, now);
                }

                ReadLine(open, plan, entry, metadata, batch.Line(entry), now);
            }
        }
        finally
        {
            isAwaited |= Leave(ref open);
        }

        return isAwaited && entries.SetAwaited(true);
    }

    /// <summary>Ends each unfinished entry that a rule may match, if its source has been silent for
    /// <see cref="EntryReader.PauseMax"/>, the longest pause between two lines of an entry.</summary>
    /// <param name="isBlocked">Returns whether a source component is under backpressure, so that its next line may only
    /// be delayed.</param>
    /// <param name="isLast">If true, ends these entries without waiting for the silence.</param>
    public void EndSilent(ReadTime now, Func<string, bool> isBlocked, bool isLast)
    {
        entries.SetAwaited(false);
        foreach (var open in entries.All)
        {
            lock (open.Gate)
            {
                if (!open.IsAwaited) continue;
                if (now.MonotonicMs - open.LastLineMs < CountLimits.BlockedEntryMsMax && isBlocked(open.Component))
                    open.BlockedMs = now.MonotonicMs;
                if (isLast || now.MonotonicMs - Math.Max(open.LastLineMs, open.BlockedMs) >= SilenceMs) End(open, now);
                else entries.SetAwaited(true);
            }
        }
    }

    /// <summary>Reduces a rule's filter to the services that it covers, without conditions on level or output stream.
    /// Lines of every level are needed for two reasons. The hour in which a rule only learns a service's errors begins
    /// with the service's first line of any level. Also, a stack trace can have other level labels than its first
    /// line.</summary>
    private static LogFilter GetScope(LogFilter filter)
    {
        return new LogFilter
        {
            Fields = [.. filter.Fields.Where(term => Divides(term.Name))],
            Query = filter.Query is not { } query ? null
                : new LogQuery(new([.. query.Selector.Matchers.Where(matcher => Divides(matcher.Name))]), []),
        };

        static bool Divides(string name) => name != "stream" && !LineLevels.IsField(name);
    }

    /// <returns>Whether the source's entry is waiting to be ended by silence.</returns>
    private static bool Leave(ref OpenEntry? open)
    {
        var isAwaited = open?.IsAwaited == true;
        open?.Gate.Exit();
        open = null;
        return isAwaited;
    }

    private static KindSighting Describe(OpenEntry open, LineCounter counter, ulong? fingerprint, long readAtMs) => new(
        counter, open.Origin.Destination, open.Origin.Tenant,
        new KindKey(ErrorFingerprint.Version, fingerprint, open.Service.Name), readAtMs);

    /// <summary>Whether a rule applies to a tenant. Lines without a tenant always pass, because on a host the writers
    /// decide their tenant.</summary>
    private static bool Covers(LineCounter counter, string tenant) =>
        counter.Spec.Tenants.Count == 0 || tenant.Length == 0 || counter.Spec.Tenants.Contains(tenant);

    private void ReadLine(
        OpenEntry open, StreamPlan plan, in Entry entry, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line,
        ReadTime now)
    {
        // A JSON record is a whole entry, and need not be parsed if a label has its level.
        if (plan.Level is { } labelled && (line is [(byte)'{', (byte)'"', .., (byte)'}'] || LineShape.IsJson(line)))
        {
            open.Skip();
            if (open.Stream is not null) End(open, now);
            var level = metadata.IsEmpty ? labelled : LineLevels.OfMetadata(metadata) ?? labelled;
            if (plan.Wants(level)) Match(open, plan, new(metadata, line, level, entry.Timestamp, now.WallMs), now);
            return;
        }

        open.Read(entry.Timestamp, plan.Level, metadata, line);
        if (open.Continues)
        {
            // Ignore further lines of an entry that was already ended by silence: they are not a separate error.
            if (open.Stream is null) return;
            open.Append(line);
            if (open.MayGrow) open.IsAwaited = GetPlan(open.Stream).Wants(open.Level);
            else End(open, now);
            return;
        }

        if (open.Stream is not null) End(open, now);
        var isWanted = plan.Wants(open.Level);
        if (!open.MayGrow)
        {
            if (isWanted) Match(open, plan, new(metadata, line, open.Level, entry.Timestamp, now.WallMs), now);
        }
        else if (isWanted || open.Level < LineLevel.Warn) // a stack trace can still make the entry an error
        {
            open.Begin(entry, metadata, line, now.WallMs);
            open.IsAwaited = isWanted;
        }
    }

    private void End(OpenEntry open, ReadTime now)
    {
        var plan = open.Stream is null ? null : GetPlan(open.Stream);
        if (plan?.Wants(open.KeptLevel) == true)
            Match(open, plan, new(open.Metadata, open.Text, open.KeptLevel, open.Timestamp, open.ReadAtMs), now);
        open.Release();
    }

    private void Match(OpenEntry open, StreamPlan plan, EndedEntry entry, ReadTime now)
    {
        var identity = default(ErrorIdentity);
        var isIdentified = false;
        foreach (var number in plan.Selected)
        {
            var (counter, matcher) = (counters[number], _matchers[number]);
            matcher.Timestamp = entry.Timestamp;
            matcher.Level = entry.Level;
            if (!Covers(counter, open.Origin.Tenant) || !matcher.IsMatch(plan.Stream, entry.Metadata, entry.Text))
                continue;
            if (!isIdentified)
            {
                identity = ErrorFingerprint.Identify(entry.Text, entry.Metadata);
                identity.Wording = open.Service.MaskData(identity.Wording);
                isIdentified = true;
            }

            var hasDetails = counter.Spec.ListsDetails;
            var fingerprint = hasDetails ? identity.Kind : identity.Base;
            if (!open.Service.TryAdd(counter, fingerprint, now.Period, out var isFlood)) continue;
            var sent = KindKey.GetFingerprint(counter, identity, entry.Text, entry.Metadata);
            var sighting = Describe(open, counter, sent, entry.ReadAtMs);
            var formerKind = ErrorFingerprint.GetFormerKind(entry.Text, entry.Metadata);
            var renamed = plan.GetRenamedService(entry.Metadata);
            var pod = ServiceIdentity.FindFormerWorkload(plan.Stream, entry.Metadata) ?? "";
            var details = !hasDetails ? null : new KindDetails(identity)
            {
                FormerKind = formerKind, RenamedService = renamed,
                FormerWorkload = FaultText.Cut(pod, CountLimits.LabelLengthMax),
                Workload = plan.GetOtherWorkload(entry.Metadata),
            };
            Found.Add(sighting with
            {
                Key = sighting.Key with { Details = details, Scope = hasDetails ? open.Service.Scope : "" },
                Example = counter.Spec.KeepsExample ? KindExample.Create(entry.Text, entry.Metadata) : "",
                IsFlood = isFlood,
            });
        }
    }

    private void NoteService(OpenEntry open, StreamPlan plan, ReadTime now)
    {
        if (open.Noted == (counters, now.Period)) return;
        open.Noted = (counters, now.Period);
        foreach (var counter in plan.Covering)
        {
            if (!Covers(counter, open.Origin.Tenant)) continue;
            if (!open.Service.TryAdd(counter, null, now.Period, out _)) continue;
            var sighting = Describe(open, counter, null, now.WallMs);
            foreach (var key in sighting.Key.ListServiceKeys(open.Service.Scope))
                Found.Add(sighting with { Key = key });
        }
    }

    /// <summary>Ends the entries of the sources that have been silent for <see cref="CountLimits.KindPeriodMs"/>, and
    /// forgets these sources. If too many sources or bytes are buffered, it does so for all sources.</summary>
    private void Sweep(ReadTime now)
    {
        var isFull = entries.IsFull;
        foreach (var open in entries.All)
        {
            lock (open.Gate)
            {
                if (!isFull && now.MonotonicMs - open.LastLineMs < CountLimits.KindPeriodMs) continue;
                End(open, now);
                entries.Forget(open);
            }
        }

        entries.ForgetServices();
    }

    private StreamPlan GetPlan(LabelSet stream) => _plans.Find(stream) ?? _plans.Add(stream, CreatePlan(stream));

    private StreamPlan CreatePlan(LabelSet stream)
    {
        int[] selected = [.. Enumerable.Range(0, counters.Length).Where(i => counters[i].Filter.Selects(stream))];
        var levels = selected.Aggregate(0, (all, i) => all | counters[i].Filter.Levels);
        return new StreamPlan(stream, [.. counters.Where((_, i) => _scopes[i].Selects(stream))], selected, levels);
    }

    /// <summary>The results that depend only on a stream's labels.</summary>
    /// <param name="Covering">The rules that cover the stream's service.</param>
    /// <param name="Selected">The indexes of the rules that can match the stream's entries.</param>
    /// <param name="Levels">The levels that any selected rule matches, as a bit mask like
    /// <see cref="LogFilter.Levels"/>.</param>
    private sealed record StreamPlan(LabelSet Stream, LineCounter[] Covering, int[] Selected, int Levels)
    {
        public ulong Key { get; } = EntrySource.GetKey(Stream);

        /// <summary>The service's Compose project or namespace, and its name. If the service has a former name, this is
        /// that name, because evaluators remember the service's errors under it.</summary>
        public ServiceIdentity Service { get; } = new(
            FaultText.Cut(ServiceIdentity.GetScope(Stream), CountLimits.ScopeLengthMax),
            FaultText.Cut(ServiceName.FindFormer(Stream) ?? ServiceName.OfErrors(Stream), CountLimits.LabelLengthMax));

        public LineLevel? Level { get; } = LineLevels.OfStream(Stream);

        public OpenEntry? Last { get; set; }

        public bool Wants(LineLevel level) => (Levels & (1 << (int)level)) != 0;

        /// <inheritdoc cref="KindDetails.Workload"/>
        public string GetOtherWorkload(ReadOnlySpan<byte> metadata)
        {
            if (ServiceName.FindWorkload(Stream, metadata) is not null) return "";
            var workload = ServiceIdentity.FindWorkload(Stream, PodLabels.GetPod(Stream, metadata));
            return FaultText.Cut(workload ?? "", CountLimits.LabelLengthMax);
        }

        /// <returns>The service's current name; empty if it was not renamed.</returns>
        public string GetRenamedService(ReadOnlySpan<byte> metadata)
        {
            if (ServiceName.FindFormer(Stream, metadata) is null) return "";
            var name = ServiceName.FindWorkload(Stream, metadata) ?? ServiceName.OfErrors(Stream);
            return FaultText.Cut(name, CountLimits.LabelLengthMax);
        }
    }

    private readonly ref struct EndedEntry(
        ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> text, LineLevel level, long timestamp, long readAtMs)
    {
        public ReadOnlySpan<byte> Metadata { get; } = metadata;

        public ReadOnlySpan<byte> Text { get; } = text;

        public LineLevel Level { get; } = level;

        public long Timestamp { get; } = timestamp;

        public long ReadAtMs { get; } = readAtMs;
    }
}

using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>Decides which new series of one source and tenant are admitted under the series limit.</summary>
/// <remarks>Not thread-safe. The buckets, sum and count of a histogram are admitted together or not at all, because a
/// partial histogram gives wrong quantiles.</remarks>
internal sealed class SeriesAdmission(string tenant)
{
    /// <summary>The most series that are reserved for the rest of a histogram that continues in the next
    /// batch.</summary>
    private const int RestMax = 64;

    /// <summary>The series reserved for the rest of a histogram are also at most the series limit divided by this
    /// number.</summary>
    private const int RestDivisor = 50;

    /// <summary>The protobuf field number of the sum in a native <c>Histogram</c>, which carries the staleness
    /// marker.</summary>
    private const int SumField = 3;

    private StartupShare? _startup;
    private LabelSet? _unfinished; // the first series of a histogram that the last batch ended in
    private int _groupEnd;
    private bool _isGroupAdmitted;

    public string Tenant => tenant;

    /// <summary>Sets the verdict of each sample, and adds the admitted series.</summary>
    /// <returns>The number of samples whose series is refused.</returns>
    public int Decide(in SeriesSelection selection, SeriesSet known, int seriesMax)
    {
        Begin(selection);
        var refused = 0;
        for (var at = 0; at < selection.Samples.Length; at++)
        {
            if (known.TryRefresh(selection.GetSeries(at).Hash)) continue;
            var verdict = DecideNew(selection, at, known, seriesMax);
            selection.Samples[at].Verdict = verdict;
            if (verdict == SeriesVerdict.Refused) refused++;
        }

        return refused;
    }

    private static bool IsMarkerOrExemplar(SampleBatch batch, in Sample sample)
    {
        if (!sample.IsHistogram) return sample.IsExemplar || SampleNumber.IsStale(sample.Value);
        var wire = new FieldReader(batch.Wire(sample));
        wire.TryRead();
        var fields = new FieldReader(wire.Bytes);
        while (fields.TryRead())
            if (fields.Field == SumField) return SampleNumber.IsStale(BitConverter.UInt64BitsToDouble(fields.Number));
        return false;
    }

    /// <summary>Whether two series belong to the same histogram or summary, with the same labels.</summary>
    private static bool IsSameGroup(LabelSet first, LabelSet second)
    {
        var others = second.Labels;
        foreach (var label in first.Labels)
        {
            if (MetricFamilies.IsPartLabel(label.Name)) continue;
            others = SkipPartLabels(others);
            if (others.IsEmpty || others[0].Name != label.Name) return false;
            var isEqual = label.Name == SeriesLabels.Name
                ? MetricFamilies.GetBase(label.Value).SequenceEqual(MetricFamilies.GetBase(others[0].Value))
                : label.Value == others[0].Value;
            if (!isEqual) return false;
            others = others[1..];
        }

        return SkipPartLabels(others).IsEmpty;
    }

    private static ReadOnlySpan<Label> SkipPartLabels(ReadOnlySpan<Label> labels)
    {
        while (!labels.IsEmpty && MetricFamilies.IsPartLabel(labels[0].Name)) labels = labels[1..];
        return labels;
    }

    private static int FindGroupEnd(in SeriesSelection selection, int start)
    {
        var first = selection.GetSeries(start);
        var end = start + 1;
        while (end < selection.Samples.Length && IsSameGroup(first, selection.GetSeries(end))) end++;
        return end;
    }

    /// <summary>Whether the batch ends with buckets or quantiles whose sum or count is still to come.</summary>
    private static bool IsUnfinished(in SeriesSelection selection, int start)
    {
        var first = selection.GetSeries(start);
        if (!first.TryGet("le", out _) && !first.TryGet("quantile", out _)) return false;
        var totals = 0;
        for (var at = start; at < selection.Samples.Length; at++)
            if (selection.GetSeries(at).Count < first.Count) totals++;
        return totals < 2;
    }

    private void Begin(in SeriesSelection selection)
    {
        var first = selection.GetSeries(0);
        var isContinued = _unfinished is not null && !_unfinished.Equals(first) && IsSameGroup(_unfinished, first);
        _groupEnd = isContinued ? FindGroupEnd(selection, 0) : 0;
        _unfinished = null;
        if (selection.Batch.StartupPart is { } part) (_startup ??= new StartupShare()).Begin(part);
        else _startup = null;
    }

    private SeriesVerdict DecideNew(in SeriesSelection selection, int at, SeriesSet known, int seriesMax)
    {
        var isUp = selection.GetName(at) == "up";
        if (IsMarkerOrExemplar(selection.Batch, selection.Batch[selection.Samples[at].Index]))
            return isUp ? SeriesVerdict.Passed : SeriesVerdict.Orphaned;
        if (known.Count >= seriesMax) return isUp ? SeriesVerdict.Passed : SeriesVerdict.Refused;
        if (!isUp && at >= _groupEnd) DecideGroup(selection, at, known, seriesMax);
        if (!isUp && !_isGroupAdmitted) return SeriesVerdict.Refused;
        known.Add(selection.GetSeries(at).Hash);
        return SeriesVerdict.Passed;
    }

    private void DecideGroup(in SeriesSelection selection, int start, SeriesSet known, int seriesMax)
    {
        _groupEnd = FindGroupEnd(selection, start);
        var needed = 1;
        for (var at = start + 1; at < _groupEnd; at++)
        {
            var hash = selection.GetSeries(at).Hash;
            if (hash != selection.GetSeries(at - 1).Hash && !known.Contains(hash)) needed++;
        }

        if (_groupEnd == selection.Samples.Length && IsUnfinished(selection, start))
        {
            _unfinished = selection.GetSeries(start);
            needed += Math.Min(RestMax, seriesMax / RestDivisor);
        }

        var free = seriesMax - known.Count;
        var progress = (selection.Samples[start].Index + 1.0) / selection.Batch.Count;
        _isGroupAdmitted = needed <= free
            && (_startup is null || _startup.TryTake(selection.GetName(start), needed, progress, free, seriesMax));
    }
}

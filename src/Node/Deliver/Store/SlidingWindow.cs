namespace Weir.Node.Deliver.Store;

/// <summary>What the range functions need to know of a run of numbers. The default is the empty run.</summary>
/// <param name="Squares">The sum of the squared distances from the mean.</param>
internal readonly record struct RangeSummary(int Count, double Sum, double Min, double Max, double Mean, double Squares)
{
    public static RangeSummary Of(double value) =>
        new(1, value, value, value, value, double.IsFinite(value) ? 0 : double.NaN);

    /// <summary>Joins two runs. The variance follows Chan's formula, which stays exact for large numbers that are close
    /// together.</summary>
    public RangeSummary Append(in RangeSummary next)
    {
        if (Count == 0) return next;
        if (next.Count == 0) return this;
        var count = Count + next.Count;
        var distance = next.Mean - Mean;
        var share = (double)next.Count / count;
        return new RangeSummary(
            count, Sum + next.Sum, Math.Min(Min, next.Min), Math.Max(Max, next.Max), Mean + distance * share,
            Squares + next.Squares + distance * distance * Count * share);
    }
}

/// <summary>Summarizes a window that moves forward over the numbers of one series. Each number is visited twice,
/// however many windows contain it.</summary>
/// <remarks>The window has an older part, with a summary for each of its suffixes, and a newer part with one running
/// summary. Nothing is ever subtracted, so a huge number leaves no rounding error behind.</remarks>
internal sealed class SlidingWindow(ArraySegment<double> values)
{
    private RangeSummary[] _suffixes = []; // the last one is the longest
    private RangeSummary _newer;
    private int _middle; // where the newer part begins
    private int _end;

    /// <summary>Moves the window. Neither edge may move back.</summary>
    public RangeSummary MoveTo(int first, int end)
    {
        if (first >= _end)
        {
            _middle = first;
            _end = first;
            _newer = default;
        }
        else if (first > _middle)
        {
            Summarize(first);
        }

        for (; _end < end; _end++) _newer = _newer.Append(RangeSummary.Of(values[_end]));
        return first == _middle ? _newer : _suffixes[_middle - first - 1].Append(_newer);
    }

    /// <summary>Turns the numbers that remain of the newer part into the older part.</summary>
    private void Summarize(int first)
    {
        if (_suffixes.Length < _end - first) _suffixes = new RangeSummary[_end - first];
        var suffix = default(RangeSummary);
        for (var at = _end - 1; at >= first; at--)
        {
            suffix = RangeSummary.Of(values[at]).Append(suffix);
            _suffixes[_end - 1 - at] = suffix;
        }

        _middle = _end;
        _newer = default;
    }
}

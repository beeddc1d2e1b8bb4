namespace Weir.Node.Deliver.Store;

/// <summary>Computes quantiles of a window that moves forward over the numbers of one series. The numbers are sorted
/// once, and a Fenwick tree counts which ranks are in the window.</summary>
internal sealed class SlidingQuantile
{
    private readonly double[] _sorted;
    private readonly int[] _ranks;
    private readonly int[] _counts;
    private int _first;
    private int _end;

    public SlidingQuantile(ReadOnlySpan<double> values)
    {
        _sorted = values.ToArray();
        int[] order = [.. Enumerable.Range(0, values.Length)];
        Array.Sort(_sorted, order);
        _ranks = new int[values.Length];
        for (var rank = 0; rank < order.Length; rank++) _ranks[order[rank]] = rank;
        _counts = new int[values.Length + 1];
    }

    /// <summary>Moves the window, and interpolates between its two nearest values, as Prometheus does. Neither edge may
    /// move back.</summary>
    public double MoveTo(int first, int end, double quantile)
    {
        if (quantile is < 0 or > 1) return quantile < 0 ? double.NegativeInfinity : double.PositiveInfinity;
        for (; _end < end; _end++) Count(_ranks[_end], 1);
        for (; _first < first; _first++) Count(_ranks[_first], -1);
        var last = end - first - 1;
        var rank = quantile * last;
        var below = (int)rank;
        var lower = FindSmallest(below);
        return lower + (FindSmallest(Math.Min(below + 1, last)) - lower) * (rank - below);
    }

    private void Count(int rank, int change)
    {
        for (var at = rank + 1; at < _counts.Length; at += at & -at) _counts[at] += change;
    }

    /// <param name="skipped">How many smaller numbers of the window to skip.</param>
    private double FindSmallest(int skipped)
    {
        var rank = 0;
        for (var stride = 1 << int.Log2(_sorted.Length); stride > 0; stride >>= 1)
        {
            if (rank + stride >= _counts.Length || _counts[rank + stride] > skipped) continue;
            rank += stride;
            skipped -= _counts[rank];
        }

        return _sorted[rank];
    }
}
